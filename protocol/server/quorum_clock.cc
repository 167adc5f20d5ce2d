#include "protocol/server/quorum_clock.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/check.h"

namespace holdfast::protocol_server {
namespace {

// While appends wait for readings of the other members' clocks, the timer ticks 4 times per
// Settings::interval.  The wait ends after 3 intervals, because members that cannot read each
// other's clocks must still take appends.
constexpr int kTicksPerInterval = 4;
constexpr int kTicksWaitedMax = 3 * kTicksPerInterval;
// While the members' wall clocks agree, they are read only once per this many Settings::interval.
constexpr int kIntervalsAtRest = 10;
// This timeout covers both connecting to a member and its answer.
constexpr Duration kRequestTimeout = Duration::seconds(2);

std::string seconds_text(std::uint64_t ms) {
  return std::to_string(ms / 1000) + " s";
}

}  // namespace

QuorumClock::QuorumClock(const Node& node,
                         Dispatcher& dispatcher,
                         const ClientConnection::Context& context,
                         Journal& journal,
                         const Settings& settings)
    : node_(node),
      dispatcher_(dispatcher),
      context_(context),
      journal_(journal),
      interval_(settings.interval),
      mesh_(settings.mesh),
      readings_(node.options().self),
      timer_(context.loop, [this] { tick(); }) {
  dispatcher_.take_time_from([this] { return time_for_entry(); });
  timer_.set(context_.loop.now() + interval_ / kTicksPerInterval);
}

QuorumClock::~QuorumClock() {
  dispatcher_.take_time_from(nullptr);
}

std::optional<ClockReadings::Bounds> QuorumClock::bounds() {
  return readings_.bounds(node_.members().now(), read_clocks());
}

// Returns this machine's steady and wall time.  Outdated readings of the other members' clocks are
// discarded, so that appends wait for new ones.
ClockReadings::Now QuorumClock::read_clocks() {
  const ClockReadings::Now now{context_.loop.now(), dispatcher_.wall_ms()};
  for (const NodeId member : readings_.forget_outdated(now))
    settled_.erase(member);
  return now;
}

bool QuorumClock::is_needed() const {
  return node_.is_ready() && !node_.listener().listens();
}

bool QuorumClock::agrees(ClockReadings::Now now) const {
  const auto known = readings_.bounds(node_.members().now(), now);
  return known && known->width_ms() <= ClockReadings::kErrorMaxMs;
}

bool QuorumClock::waits(ClockReadings::Now now) const {
  const auto is_awaited = [this](NodeId member) {
    return member != node_.options().self && !settled_.contains(member);
  };
  return std::ranges::any_of(node_.members().now().members, is_awaited) && !agrees(now);
}

std::optional<EntryTime> QuorumClock::time_for_entry() {
  if (!is_needed()) return std::nullopt;
  const ClockReadings::Now now = read_clocks();
  const Configuration& members = node_.members().now();
  if (!waits(now)) {
    if (agrees(now)) return EntryTime{readings_.time_for_entry(members, now)};
    // The members' clocks disagree, so the entry gets the earliest possible time, flagged as
    // unreliable.  A time in the future would carry over to all later entries.
    return EntryTime{readings_.bounds(members, now).value_or(ClockReadings::Bounds()).earliest_ms,
                     true};
  }
  if (!std::exchange(is_polling_fast_, true)) timer_.set(now.steady);
  return std::nullopt;
}

void QuorumClock::tick() {
  const ClockReadings::Now now = read_clocks();
  is_polling_fast_ = is_needed() && waits(now);
  timer_.set(now.steady + (is_polling_fast_ ? interval_ / kTicksPerInterval : interval_));
  std::erase_if(requests_, [&](const auto& each) {
    const ClockRequest& request = each.second;
    return now.steady - request.asked > kRequestTimeout || request.probe->has_ended();
  });
  if (!is_needed()) return;
  const std::vector<NodeId>& members = node_.members().now().members;
  if (is_polling_fast_ && node_.coordinator() && ++ticks_waited_ > kTicksWaitedMax)
    settled_.insert(members.begin(), members.end());
  if (!waits(now)) {
    ticks_waited_ = 0;
    dispatcher_.on_time();
    if (node_.coordinating()) warn(now);
  }
  if (agrees(now) && now.steady < next_round_) return;
  next_round_ = now.steady + interval_ * kIntervalsAtRest;
  for (const NodeId member : members)
    if (member != node_.options().self && !requests_.contains(member)) ask(member);
}

void QuorumClock::ask(NodeId member) {
  HOLDFAST_REQUIRE(member != node_.options().self && !requests_.contains(member), member);
  const auto address = mesh_().reached_at(member);
  if (!address) return;
  const auto found = [this, member](const Welcome& welcome) {
    ClockRequest& request = requests_.at(member);
    request.asked = request.probe->greeted_at().value_or(request.asked);
    take(member, welcome.clock_ms);
  };
  requests_[member] = {context_.loop.now(),
                       std::make_unique<WelcomeProbe>(
                           context_.loop, context_.dial, *address, mesh_().options().hello, found)};
}

void QuorumClock::take(NodeId member, std::uint64_t clock_ms) {
  HOLDFAST_REQUIRE(requests_.contains(member), member);
  const Instant asked = requests_.extract(member).mapped().asked;
  if (!readings_.note(member, clock_ms, asked, read_clocks())) return;
  settled_.insert(member);
  dispatcher_.on_time();
}

void QuorumClock::warn(ClockReadings::Now now) {
  if (now.steady < next_warning_) return;
  const auto known = readings_.bounds(node_.members().now(), now);
  std::string why;
  if (!known) {
    why = "too few members tell their time; the times of entries are unsure";
  } else if (!agrees(now)) {
    why = "the clocks of the members that answer differ by " + seconds_text(known->width_ms()) +
          "; the times of entries are unsure";
  } else if (now.wall_ms > known->latest_ms + ClockReadings::kErrorMaxMs) {
    why = "this member's clock is " + seconds_text(now.wall_ms - known->latest_ms) +
          " ahead of a quorum's; entries get the quorum's time";
  } else if (now.wall_ms + ClockReadings::kErrorMaxMs < known->earliest_ms) {
    why = "this member's clock is " + seconds_text(known->earliest_ms - now.wall_ms) +
          " behind a quorum's; entries get the quorum's time";
  } else if (const std::uint64_t ahead_ms = log_time_ahead_of(node_, now.wall_ms); ahead_ms != 0) {
    next_warning_ = now.steady + OncePerMinute::kMinute;
    return journal_.say(
        Level::kWarning,
        "log_time_ahead",
        {{"why", "the log's time stands still for another " + seconds_text(ahead_ms)},
         {"next", "see docs/operate/retention.md, Times"}});
  } else {
    return;
  }
  next_warning_ = now.steady + OncePerMinute::kMinute;
  journal_.say(
      Level::kWarning, "clock_unconfirmed", {{"why", why}, {"next", "run `holdfast doctor`"}});
}

void QuorumClock::check_state() const {
  HOLDFAST_CHECK(timer_.is_set());
  // No request was overdue when the last round began, or its member would never be asked again.
  for (const auto& [member, request] : requests_) {
    HOLDFAST_CHECK(next_round_ <= request.asked + kRequestTimeout + interval_ * kIntervalsAtRest,
                   member);
  }
}

}  // namespace holdfast::protocol_server
