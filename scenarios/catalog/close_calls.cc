#include "scenarios/catalog/close_calls.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "sim/plan/keyed_random.h"
#include "sim/plan/topology.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

using sim::Direction;
using sim::FaultKind;
using sim::NodeSet;

struct Period {
  Duration from;
  Duration to;
};

// Builds a plan without random faults, whose times are counted in hops.  A hop is long enough for a
// message to arrive and be written to the disk.
class PlanBuilder {
 public:
  PlanBuilder(std::string_view name, std::uint64_t seed, sim::Profile profile)
      : key_(sim::KeyedRandom(seed).at(name)) {
    plan_.scenario = std::string(name);
    sim::WorldOptions& world = plan_.world;
    world.seed = seed;
    world.profile = profile;
    world.nodes = 3 + 2 * number("members", 0, 2);
    world.quorum = world.nodes / 2 + 1;
    world.network.delay_base = us(number("delay", 500, 2000));
    world.network.delay_spread = world.network.delay_base / number("spread", 2, 8);
    world.disk.commit.base = world.disk.commit.spread = us(number("commit", 10, 100));
    world.disk.bulk = world.disk.commit;
    hop_ = world.network.delay_base + world.network.delay_spread + world.disk.commit.base * 2;
    world.network.release_spread = hop_ / 2;
    // A whole run normally takes about a thousand events.
    plan_.liveness_events_max = 30'000;
    ClusterOptions& cluster = plan_.cluster;
    cluster.store = sometimes("leveldb", 20) ? StoreKind::kLevelDb : StoreKind::kMemory;
    cluster.entry_bytes_max = 32;
    cluster.resend_min = hops(number("resend", 4, 12));
    cluster.resend_max = cluster.resend_min * 4;
    cluster.backoff = hops(2);
    cluster.recovery_deadline = hops(number("recovery_deadline", 4, 8));
    cluster.recovery_pause = hop_;
    cluster.close_deadline = hops(number("close_deadline", 2, 8));
    // In most runs a member waits very long before it fetches missing entries, so that an early
    // catch-up cannot hide a bug.
    cluster.fetch_delay = hops(sometimes("eager", 20) ? 2 : 200);
    for (int i = 0; i < world.nodes; ++i)
      free_ = free_ | NodeSet::of(sim::node_at(static_cast<unsigned>(i)));
  }

  RunPlan& plan() { return plan_; }

  std::int64_t quorum() const { return plan_.world.quorum; }

  Duration hops(std::int64_t count) const { return hop_ * count; }

  // Draws a number for the name `what`; the same name always gives the same number.  In the two
  // functions below, the argument `of` gives each member its own draw.
  std::int64_t number(std::string_view what, std::int64_t from, std::int64_t to) const {
    return sim::uniform(key_.at(what).draw(), from, to);
  }

  bool sometimes(std::string_view what, std::int64_t percent, NodeId of = {}) const {
    return sim::chance(key_.at(what).draw(of.value), percent * 10'000);
  }

  Duration some_hops(std::string_view what, std::int64_t most, NodeId of = {}) const {
    return sim::uniform(key_.at(what).draw(of.value), Duration(), hops(most));
  }

  // Picks a member that has no part in the scenario yet.
  NodeId cast_one() {
    const auto place = [this](NodeId id) { return key_.at("part").draw(id.value); };
    NodeId first;
    for_each_node(free_, [&](NodeId id) {
      if (first == NodeId{} || place(id) < place(first)) first = id;
    });
    free_ = free_ - NodeSet::of(first);
    return first;
  }

  NodeSet cast(std::int64_t count) {
    NodeSet members;
    while (members.size() < count)
      members = members | NodeSet::of(cast_one());
    return members;
  }

  NodeSet rest() const { return free_; }

  void act(Duration at, NodeId who, OperationKind kind, std::int64_t arg = 1) {
    plan_.operations.push_back(
        {.at = at, .node = who, .kind = kind, .arg = static_cast<std::uint32_t>(arg)});
  }

  void suffer(FaultKind kind, Period when, NodeId who) {
    plan_.faults.push_back(
        {.kind = kind, .at = when.from, .duration = when.to - when.from, .target = who});
  }

  // Adds a fault on the links between `who` and `others`, unless `others` is empty.
  void links(FaultKind kind, Period when, NodeId who, NodeSet others, Direction direction) {
    if (others.empty()) return;
    suffer(kind, when, who);
    plan_.faults.back().group.nodes = others;
    plan_.faults.back().arg = static_cast<std::int64_t>(direction);
  }

  void split(Period when, NodeSet side) {
    plan_.faults.push_back({.kind = FaultKind::kSplit,
                            .at = when.from,
                            .duration = when.to - when.from,
                            .target = {},
                            .group = {.nodes = side}});
  }

  NodeSet all_but(NodeId who) const {
    return NodeSet::first(static_cast<int>(plan_.world.nodes)) - NodeSet::of(who);
  }

  RunPlan end(Duration at) {
    plan_.world.length = at;
    std::ranges::stable_sort(plan_.faults, {}, &sim::Fault::at);
    std::ranges::stable_sort(plan_.operations, {}, &Operation::at);
    return std::move(plan_);
  }

 private:
  sim::KeyedRandom key_;
  RunPlan plan_;
  Duration hop_;
  NodeSet free_;
};

// From `at` on, the member's requests are lost.  It restarts, and only then receives the answers
// that were on their way.
void restart_before_answers(PlanBuilder& s, NodeId who, Duration at) {
  const NodeSet others = s.all_but(who);
  s.links(FaultKind::kCut, {at, at + s.hops(12)}, who, others, Direction::kOut);
  s.links(FaultKind::kFreeze, {at, at + s.hops(4)}, who, others, Direction::kIn);
  s.suffer(FaultKind::kRestart, {at + s.hops(1), at + s.hops(2)}, who);
}

}  // namespace

// The writer's last entries get the votes of `victims`, and much later those of `slow`; `rest`
// never hears of the entries.  The victims then lose their disks.  From some step of its recovery
// on, each victim is cut off from the writer and hears only the others.  Their answers may come
// from members that are recovering too, may be duplicated, or may date from before a restart.  In
// the end the victims and the rest elect a coordinator among themselves.
RunPlan draw_last_witness(std::uint64_t seed, sim::Profile profile) {
  PlanBuilder s("last_witness", seed, profile);
  const bool restarts = s.sometimes("restarts", 40);
  if (restarts || s.sometimes("doubles", 40)) {
    s.plan().world.network.duplicate_ppm = s.number("duplicate", 600'000, 1'000'000);
    s.plan().world.network.duplicate_delay_max = s.hops(3);
  }
  const NodeId writer = s.cast_one();
  const std::int64_t voters = s.quorum() - 1;
  const NodeSet victims = s.cast(restarts ? s.number("victims", 1, (voters + 1) / 2) : voters);
  const NodeSet slow = s.cast(voters - victims.size());
  const NodeSet rest = s.rest();
  const NodeId next = s.cast_one();

  const Duration written = s.hops(16);
  const Duration wiped = written + s.hops(4);
  const Duration step = wiped + s.hops(1) + s.some_hops("step", 5);
  const Duration back = step + s.hops(14) + s.some_hops("back", 24);
  const Duration parted = back + s.hops(14);
  const Duration end = parted + s.hops(24);
  s.act(s.hops(2), writer, OperationKind::kElect);
  if (s.sometimes("earlier", 50)) s.act(s.hops(10), writer, OperationKind::kAppend, 2);
  s.links(FaultKind::kCut, {written, end}, writer, rest, Direction::kBoth);
  s.links(FaultKind::kFreeze, {written, step + s.hops(8)}, writer, slow, Direction::kOut);
  s.act(written + s.hops(1), writer, OperationKind::kAppend, s.number("entries", 1, 3));

  const Period unheard{s.sometimes("never_heard", restarts ? 80 : 20) ? wiped : step,
                       s.sometimes("never_back", restarts ? 60 : 20) ? end : back};
  s.links(FaultKind::kCut, unheard, writer, victims, Direction::kBoth);
  for_each_node(victims, [&](NodeId victim) {
    s.suffer(FaultKind::kWipe, {wiped, wiped + s.some_hops("down", 1, victim) + us(1)}, victim);
    if (restarts) restart_before_answers(s, victim, step);
  });
  s.split({parted, end}, slow | NodeSet::of(writer));
  s.act(parted + s.hops(1), next, OperationKind::kElect);
  s.act(parted + s.hops(14), next, OperationKind::kAppend);
  return s.end(end);
}

// A quorum of empty members is up, and one of them, the writer, is asked to append.  The other
// members have never been up.  Most of that quorum then lose their disks, but not the writer, which
// is cut off when the late members come up.  If members initialised a log without waiting for all
// members, they would now initialise a second one.
RunPlan draw_first_start_lost_disk(std::uint64_t seed, sim::Profile profile) {
  PlanBuilder s("first_start_lost_disk", seed, profile);
  s.plan().cluster.auto_initialise = AutoInitialise::kOn;
  const NodeId writer = s.cast_one();
  const NodeSet late = s.cast(s.number("late", 1, s.quorum() - 1));
  const NodeSet early = s.rest();
  const NodeId next = s.cast_one();

  const Duration wiped = s.hops(10) + s.some_hops("wiped", 90);
  const Duration comes = wiped + s.hops(2);
  const Duration end = comes + s.hops(110);
  for_each_node(late, [&](NodeId id) {
    // This crash, 1 us into the run, keeps a member of `late` down until `comes` or a little later.
    // The member has not even opened its directory by then.
    s.suffer(FaultKind::kCrashLost, {us(1), comes + s.some_hops("comes", 10, id)}, id);
  });
  for_each_node(early, [&](NodeId id) {
    if (!s.sometimes("lost", 80, id)) return;
    const Duration at = wiped + s.some_hops("at", 1, id);
    s.suffer(FaultKind::kWipe, {at, at + s.hops(1) + s.some_hops("down", 8, id)}, id);
  });
  s.suffer(FaultKind::kIsolate, {wiped, comes + s.some_hops("alone", 140)}, writer);
  for (Duration at = s.hops(8); at < end; at = at + s.hops(12))
    s.act(at, at < wiped ? writer : next, OperationKind::kAppend);
  return s.end(end);
}

// The first coordinator dies and leaves undecided positions.  The member `filler` decides them, but
// its messages to `victim` are held back.  The first coordinator returns, appends, and truncates
// the log near these positions.  The victim learns where the log now begins, and is cut off while
// it fetches the entries up to the TRUNCATE entry.  It then gets the filler's messages, writes to
// its disk, and crashes.
RunPlan draw_late_fill(std::uint64_t seed, sim::Profile profile) {
  PlanBuilder s("late_fill", seed, profile);
  ClusterOptions& cluster = s.plan().cluster;
  cluster.fetch_positions_max = static_cast<std::size_t>(s.number("fetch", 1, 2));
  cluster.fetches_in_flight = 1;
  // A starting member asks the others whether its disk is an older copy.  The members do that at
  // the start of the run, because the cuts would prevent it later.
  cluster.witness_deadline = s.hops(4);
  const NodeId first = s.cast_one();
  const NodeId filler = s.cast_one();
  const NodeId victim = s.cast_one();
  const NodeSet others = s.all_but(victim) - NodeSet::of(filler);
  const std::int64_t open = s.number("open", 1, 4);
  const std::int64_t later = s.number("later", 2, 12);

  const Duration written = s.hops(16);
  const Duration hears = s.hops(64);
  const Duration deaf = hears + s.hops(4) + s.some_hops("deaf", 8);
  const Duration released = deaf + s.some_hops("released", 2);
  const Duration crash = released + s.hops(3) + s.some_hops("crash", 3);
  const Duration end = crash + s.hops(8);
  s.act(s.hops(4), first, OperationKind::kElect);
  s.act(s.hops(10), first, OperationKind::kAppend, s.number("earlier", 1, 3));
  s.links(FaultKind::kCut, {written, hears}, victim, others, Direction::kBoth);
  s.links(FaultKind::kCut, {written, end}, victim, NodeSet::of(filler), Direction::kOut);
  s.links(FaultKind::kFreeze, {written, released}, victim, NodeSet::of(filler), Direction::kIn);
  s.act(written + s.hops(1), first, OperationKind::kAppend, open);
  s.suffer(FaultKind::kRestart, {written + s.hops(2), written + s.hops(4)}, first);
  s.act(written + s.hops(6), filler, OperationKind::kElect);
  s.act(s.hops(40), first, OperationKind::kElect);
  s.act(s.hops(54), first, OperationKind::kAppend, later);
  s.act(s.hops(59), first, OperationKind::kTruncate, later + s.number("kept", 0, open + 1));
  s.act(hears, victim, OperationKind::kCatchUp);
  s.links(FaultKind::kCut, {deaf, end}, victim, others, Direction::kBoth);
  // An election makes `victim` store a promise.  That write also stores the positions that it has
  // learned, before the crash below.
  s.act(released + s.hops(1), victim, OperationKind::kElect);
  s.suffer(s.sometimes("power", 70) ? FaultKind::kCrashLost : FaultKind::kRestart,
           {crash, crash + s.hops(1)},
           victim);
  return s.end(end);
}

}  // namespace holdfast::scenarios
