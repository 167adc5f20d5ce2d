#include "scenarios/subjects/machines/hosted_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/host.h"

#include "sim/plan/keyed_random.h"

namespace holdfast::testing {
namespace {

constexpr const char* kFolder = "/state";

// A member stays down for this time after the simulator has crashed it at a crash point, a place
// that the user's code marks with Host::moment().
constexpr Duration kDown = Duration::milliseconds(20);

// Returns true if the planned crash `strike` fires at the crash point named `moment`.  Strike 1
// fires at any name, and each higher number at a third of the names, chosen by hash.  So a frequent
// crash point does not attract every crash, and a crash still fires at the same name after earlier
// calls were removed to minimise a failing run.
bool is_aimed_at(std::uint32_t strike, std::string_view moment) {
  return strike == 1 || (strike > 1 && mix(hash_bytes(moment), strike) % 3 == 0);
}

}  // namespace

// A judge normally checks an invariant on a run's events.  This one ignores all events, and exists
// so that HostedRun can report violations of the user's properties through it.
class HostedRun::Voice final : public properties::Judge {
 public:
  Voice(const properties::PropertyInfo& info, const properties::JudgeContext& context)
      : Judge(info, {}, context) {}

  void on_event(const properties::Event&) override {}
};

HostedRun::HostedRun(Host::Make make,
                     std::span<const properties::PropertyInfo> properties,
                     std::unique_ptr<DeterminismGuard> guard)
    : determinism_guard_(std::move(guard)),
      make_(std::move(make)),
      properties_(properties) {}

std::unique_ptr<Host> HostedRun::create_host(NodeId id, Node& node, Files& files) {
  node.log().record_calls([this] { return ++log_calls_; });
  Room& room = rooms_.try_emplace(id, *this, id).first->second;
  auto host = std::make_unique<Host>(node, files, kFolder, make_, &room);
  room.host = host.get();
  return host;
}

void HostedRun::begin(scenarios::Cluster& cluster) {
  cluster_ = &cluster;
  for (const properties::PropertyInfo& info : properties_) {
    auto voice = std::make_unique<Voice>(info, cluster.judge_set().context());
    voices_[info.name] = voice.get();
    cluster.judge_set().add_judge(std::move(voice));
  }
}

void HostedRun::aim(const scenarios::Operation& strike) {
  if (!core_ && rooms_.contains(strike.node)) rooms_.at(strike.node).strike = strike.arg;
}

void HostedRun::after_event() {
  if (determinism_guard_) determinism_guard_->after_event();
  if (const auto stopped = std::exchange(stopped_, std::nullopt))
    object(kKeepsRunning, stopped->first, stopped->second, Site::here());
}

scenarios::Timeline HostedRun::story() const {
  const properties::Violation& first = cluster_->judge_set().verdict().violations().front();
  const Instant seen = Instant() + Duration::nanoseconds(first.time_ns);
  const bool is_cut = shown_.empty() || ends_at_violation_;
  const Instant until = is_cut ? std::max(seen, objected_at_) : Instant::never();
  if (!ends_at_violation_ || !shown_.empty()) return story_.tell(until, shown_);
  // No client's request demonstrates the failure, so the failure gets a line of its own.
  constexpr std::uint64_t kFailure = ~std::uint64_t{0};
  Story story = story_;
  story.add_call(until, kFailure, false, std::string(first.property) + " fails");
  return story.tell(until, {kFailure});
}

void HostedRun::on_event(const sim::TraceEvent& event) {
  if (event.kind == EventKind::kStopped) on_stop(event);
}

void HostedRun::on_life(const sim::LifeNote& note) {
  using Moment = sim::LifeMoment;
  story_.on_life(note);
  // `rooms_` has an entry for each member, but none for the simulated machine of the clients.
  if (!rooms_.contains(note.node)) return;
  // The first boot is skipped, because disk_errors() needs `cluster_`, which is not set yet.  No
  // disk has failed by then, so the initial count of 0 is right.
  if (note.moment == Moment::kBooted && note.life > 1)
    rooms_.at(note.node).errors_at_boot = disk_errors(note.node);
  if (note.moment != Moment::kPowerLost && note.moment != Moment::kKilled) return;
  rooms_.at(note.node).host = nullptr;
  on_death(note.node);
}

void HostedRun::on_heal(Instant, sim::NodeSet core) {
  core_ = core;
  for (auto& [id, room] : rooms_)
    room.strike = 0;
}

void HostedRun::Room::on_moment(std::string_view name) {
  record(EventKind::kMoment, name);
  if (host != nullptr) run.on_moment(id, name);
  if (host == nullptr || !is_aimed_at(strike, name)) return;
  strike = 0;
  run.strike(id, name);
}

void HostedRun::Room::record(EventKind kind, std::string_view text) const {
  // `host` is null after a crash.  The member's fibers may still call Host::note() or
  // Host::moment() while they unwind, and those calls are not recorded.
  if (host == nullptr) return;
  const std::optional<Position> end = host->log().reader().learned();
  host->node().ports().tracer.record(kind, {end ? end->value : kNoPosition}, text);
}

NodeId HostedRun::id_of(const Host& host) const {
  const auto room =
      std::ranges::find_if(rooms_, [&](const auto& each) { return each.second.host == &host; });
  HOLDFAST_REQUIRE(room != rooms_.end());
  return room->first;
}

StateMachine* HostedRun::machine_of(NodeId id) const {
  const auto room = rooms_.find(id);
  if (room == rooms_.end() || room->second.host == nullptr) return nullptr;
  return room->second.host->node().is_ready() ? room->second.host->machine() : nullptr;
}

void HostedRun::object(std::string_view name, NodeId member, std::string text, Site site) {
  if (objected_.empty()) objected_at_ = cluster_->world().now();
  if (!objected_.insert(name).second) return;
  voices_.at(name)->object(member, std::move(text), {site.file, site.line});
}

std::uint64_t HostedRun::disk_errors(NodeId id) const {
  using enum sim::DiskFault;
  std::uint64_t errors = 0;
  for (const auto fault :
       {kOpenError, kReadError, kAppendError, kSyncError, kDirectoryError, kFull})
    errors += cluster_->world().disk(id).faults().of(fault);
  return errors;
}

// Reports a violation if the state machine has stopped itself without a reason.  Valid reasons are
// a disk error since the member's last boot, and those that expects_stop() accepts.
void HostedRun::on_stop(const sim::TraceEvent& event) {
  const Node* const node = cluster_->node(event.node);
  const bool is_own = node != nullptr && node->failure()->cause == StoreError::Cause::kStateMachine;
  const std::string_view reason =
      event.bytes.substr(is_own ? holdfast::Host::kStopPrefix.size() : 0);
  story_.add_stop(event.at, event.node, reason);
  if (!is_own || disk_errors(event.node) != rooms_.at(event.node).errors_at_boot) return;
  if (expects_stop(event.node, reason)) return cluster_->judge_set().on_storage_fault(event.node);
  stopped_.emplace(
      event.node,
      fmt::format("the state machine of member {} has stopped, though its disk reported no "
                  "error: {}",
                  event.node.value,
                  in_quotes(reason, reason.size())));
  // This call excuses the stop as a storage fault.  Otherwise the log's own check for stopped
  // members would report it too, less clearly, at every restart.
  cluster_->judge_set().on_storage_fault(event.node);
}

// Crashes the member `id` at the crash point `moment`, but only after the running event handler has
// returned.  Suspending this fiber instead would show the other fibers a state that production
// never has.  The crash drops all disk jobs that the handler has submitted.
void HostedRun::strike(NodeId id, std::string_view moment) {
  sim::World& world = cluster_->world();
  const auto key = sim::KeyedRandom(world.options().seed).at("strike").at(++strikes_);
  const sim::PowerLoss power{
      sim::chance(key.draw(0), 500'000) ? sim::UnsyncedData::kLost : sim::UnsyncedData::kPrefix,
      static_cast<sim::UnsyncedEntries>(sim::below(key.draw(1), 4))};
  const std::string text =
      fmt::format("member {} loses power at the crash point {}, and is down for {} ms",
                  id.value,
                  in_quotes(moment),
                  kDown.ns() / 1'000'000);
  world.at(world.now(), [this, &world, id, power, text] {
    if (core_ || !world.up(id)) return;
    story_.add(world.now(), text);
    world.crash(id, {.commit = {}, .bulk = {}, .power = power});
    // The member is booted again only if the run's faults have not ended.  When they end, the
    // simulator itself restarts a chosen set of members (`core_`), and the others must stay down.
    world.at(world.now() + kDown, [this, &world, id] {
      if (!core_ && !world.up(id)) world.boot(id);
    });
  });
}

}  // namespace holdfast::testing
