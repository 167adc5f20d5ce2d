#include "protocol/server/shutdown.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "protocol/env/check.h"

namespace holdfast::protocol_server {
namespace {

// At a shutdown, kHandOver limits the wait for another member to become coordinator.
constexpr Duration kHandOver = Duration::seconds(2);
// The process stays up for this long, so that the last responses can leave.
constexpr Duration kFlush = Duration::milliseconds(20);
constexpr Duration kCheckEvery = Duration::milliseconds(2);

}  // namespace

Shutdown::Shutdown(Loop& loop,
                   const Node& node,
                   const Dispatcher& dispatcher,
                   Endpoints endpoints,
                   Duration drain_time)
    : loop_(loop),
      node_(node),
      dispatcher_(dispatcher),
      endpoints_(std::move(endpoints)),
      drain_time_(drain_time),
      timer_(loop, [this] { check(); }) {}

void Shutdown::begin() {
  HOLDFAST_REQUIRE(stage_ == Stage::kNotBegun, stage_);
  enter(Stage::kHandingOver, kHandOver);
  check();
}

void Shutdown::enter(Stage stage, Duration at_most) {
  HOLDFAST_REQUIRE(stage > stage_, stage, stage_);
  stage_ = stage;
  deadline_ = loop_.now() + at_most;
}

void Shutdown::check() {
  const auto is_late = [this] { return loop_.now() >= deadline_; };
  if (stage_ == Stage::kHandingOver && (is_late() || !hands_over())) {
    endpoints_.wind_down();
    enter(Stage::kDraining, drain_time_);
  }
  if (stage_ == Stage::kDraining && (is_late() || endpoints_.waiting() == 0)) {
    enter(Stage::kFlushing, kFlush);
  }
  if (stage_ == Stage::kFlushing && is_late()) return enter(Stage::kOver, Duration());
  timer_.set(stage_ == Stage::kFlushing ? deadline_ : loop_.now() + kCheckEvery);
}

// Works on passing the coordinator's role on.  Returns false when that is done or impossible.
bool Shutdown::hands_over() {
  if (!is_asking_ && !node_.coordinating()) return false;
  // When all members shut down at once, too few of them remain to elect a successor.
  const std::size_t connected = dispatcher_.status().connected;
  if (connected == 0 || connected < node_.members().quorum().witnesses()) return false;
  if (is_asking_) return true;
  const auto to = next_successor();
  if (!to) {
    return std::ranges::any_of(node_.members().now().members,
                               [this](NodeId id) { return may_yet_answer(id); });
  }
  is_asking_ = true;
  endpoints_.handle({.patience = kHandOver, .body = HandOverRequest{*to}},
                    [this, to, token = requests_.token()](const Response& response) {
                      is_asking_ = false;
                      // A refused hand-over never reached the successor, so only an accepted one
                      // marks the successor as tried.
                      if (std::holds_alternative<HandedOver>(response.body)) tried_.insert(*to);
                    });
  return true;
}

// No member is tried twice.  Otherwise two members that stop together would pass the coordinator's
// role back and forth.
std::optional<NodeId> Shutdown::next_successor() const {
  if (const auto best = node_.successor(); !best || !tried_.contains(*best)) return best;
  for (const auto* const order : {&node_.options().preference, &node_.members().now().members}) {
    for (const NodeId id : *order)
      if (node_.members().contains(id) && node_.hears(id) && !tried_.contains(id)) return id;
  }
  return std::nullopt;
}

// True if `other` is an untried successor that is worth waiting for: it has been silent for at most
// one election timeout.  Right after an election, no member has answered a heartbeat yet.
bool Shutdown::may_yet_answer(NodeId other) const {
  return other != node_.options().self && !tried_.contains(other) &&
         node_.silence_of(other) <= node_.options().election_timeout;
}

void Shutdown::check_state() const {
  HOLDFAST_CHECK(stage_ == Stage::kNotBegun || is_over() || timer_.is_set(), stage_);
  HOLDFAST_CHECK(!is_asking_ || requests_.count() > 0);
}

}  // namespace holdfast::protocol_server
