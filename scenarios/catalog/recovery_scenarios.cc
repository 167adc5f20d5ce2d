#include "scenarios/catalog/recovery_scenarios.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

using sim::Direction;
using sim::Fault;
using sim::FaultKind;
using sim::NodeSet;
using sim::Role;

// Returns a plan without random faults.  A recovery in it takes many small steps, so that a fault
// can hit each of them.
RunPlan recovery_plan(std::string_view name,
                      std::uint64_t seed,
                      sim::Profile profile,
                      int members) {
  RunPlan plan;
  plan.scenario = std::string(name);
  const sim::WorldOptions drawn = sim::draw_world_options(seed, sim::Profile::kDefault, members);
  const ClusterOptions cluster = draw_cluster_options(seed);
  plan.world.seed = seed;
  plan.world.nodes = members;
  plan.world.quorum = members / 2 + 1;
  plan.world.profile = profile;
  plan.world.network.delay_base = std::min(drawn.network.delay_base, ms(2));
  plan.world.network.delay_spread = std::min(drawn.network.delay_spread, ms(10));
  plan.world.clock = drawn.clock;
  plan.cluster.store = cluster.store;
  plan.cluster.first_position = cluster.first_position;
  plan.cluster.write_deadline = Duration::seconds(1);
  plan.cluster.fetch_positions_max = 4;
  plan.cluster.fetches_in_flight = 1;
  return plan;
}

class RecoveryPlanBuilder {
 public:
  RecoveryPlanBuilder(RunPlan& plan, const sim::KeyedRandom& key)
      : plan_(plan),
        key_(key),
        turn_(static_cast<int>(sim::below(key.at("turn").draw(), members()))) {}

  int members() const { return static_cast<int>(plan_.world.nodes); }

  std::uint64_t seed() const { return plan_.world.seed; }

  std::int64_t draw(std::string_view what, std::int64_t from, std::int64_t to) const {
    return sim::uniform(key_.at(what).draw(), from, to);
  }

  // Scenarios refer to members by role numbers ("parts") from 1 to members().  Returns the member
  // that has the number `part`; the assignment depends on the seed.
  NodeId who(int part) const {
    return NodeId{static_cast<std::uint8_t>(1 + (part - 1 + turn_) % members())};
  }

  // Returns the members that play the parts `from` to `to`, inclusive.
  NodeSet parts(int from, int to) const {
    NodeSet set;
    for (int part = from; part <= to; ++part)
      set = set | NodeSet::of(who(part));
    return set;
  }

  void act(std::int64_t at_ms, int part, OperationKind kind, std::uint32_t arg = 1) {
    plan_.operations.push_back({.at = ms(at_ms), .node = who(part), .kind = kind, .arg = arg});
  }

  void appends(std::int64_t from_ms, std::int64_t to_ms, int part, std::int64_t every_ms) {
    for (std::int64_t at = from_ms; at < to_ms; at += every_ms)
      act(at, part, OperationKind::kAppend, 2);
  }

  void fault(std::int64_t from_ms, std::int64_t to_ms, Fault fault) {
    fault.at = ms(from_ms);
    fault.duration = ms(to_ms - from_ms);
    plan_.faults.push_back(fault);
  }

  void wipe(std::int64_t from_ms, std::int64_t to_ms, int part) {
    fault(from_ms, to_ms, {.kind = FaultKind::kWipe, .target = who(part)});
  }

  // Adds a fault on the links between `others` and the member with the role number `part`.
  void links(std::int64_t from_ms,
             std::int64_t to_ms,
             FaultKind kind,
             int part,
             std::pair<NodeSet, sim::Direction> others) {
    fault(from_ms,
          to_ms,
          {.kind = kind,
           .target = who(part),
           .group = {.nodes = others.first},
           .arg = static_cast<std::int64_t>(others.second)});
  }

  void ends(std::int64_t at_ms) { plan_.world.length = ms(at_ms); }

  RunPlan& plan() { return plan_; }

 private:
  RunPlan& plan_;
  sim::KeyedRandom key_;
  int turn_;
};

// The member crashes in the K-th step of its recovery that makes any request (a send, a disk job or
// an alarm), and the seeds cover every K.  Further crashes hit the recoveries that follow.
void tell_crash_steps(RecoveryPlanBuilder& t) {
  constexpr std::array kCrashes{
      FaultKind::kCrashLost, FaultKind::kCrashPrefix, FaultKind::kCrashTorn, FaultKind::kRestart};
  constexpr std::int64_t kSteps = 48;
  const FaultKind crash = kCrashes[t.seed() / kSteps % kCrashes.size()];
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 2900, 1, 20);
  t.wipe(500, 560, 2);
  const auto step = static_cast<std::int64_t>(t.seed() % kSteps) + 1;
  t.fault(561, 600, {.kind = crash, .target = t.who(2), .arg = step});
  t.fault(900, 950, {.kind = crash, .target = Role::kRecovering, .arg = t.draw("second", 1, 20)});
  t.fault(1200, 1250, {.kind = crash, .target = Role::kRecovering, .arg = t.draw("third", 1, 20)});
  t.ends(3000);
}

// One member, the victim, loses its disk three times.  Each recovery picks an incarnation number,
// which tells the new disk from the earlier ones.  The first two numbers are registered only at the
// first coordinator, and the second is above the first.  The third recovery cannot reach that
// member and picks a number below the second.  The victim votes, and then hears from that member
// again.
void tell_outnumbered(RecoveryPlanBuilder& t) {
  const int victim = t.members();
  const NodeSet others = t.parts(2, victim - 1);
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 380, 1, 20);
  for (const std::int64_t at : {400, 850}) {
    t.wipe(at, at + 60, victim);
    // The recovering victim asks `others` for its earlier incarnation numbers, and then checks
    // their boots.  The last answers are held until it can no longer send to them, so it cannot
    // register its new number there.
    t.links(at, at + 150, FaultKind::kFreeze, victim, {others, Direction::kIn});
    t.links(at + 140, at + 220, FaultKind::kFreeze, victim, {others, Direction::kOut});
    t.links(at + 200, at + 350, FaultKind::kFreeze, victim, {others, Direction::kIn});
    t.links(at + 300, at + 500, FaultKind::kCut, victim, {others, Direction::kOut});
  }
  t.wipe(1300, 1380, victim);
  t.links(1300, 2600, FaultKind::kCut, victim, {t.parts(1, 1), Direction::kBoth});
  t.appends(1500, 3900, 2, 100);
  // The first coordinator runs for election again, so that `victim` hears from it after the cut.
  t.act(2700, 1, OperationKind::kElect);
  t.appends(2800, 3900, 1, 100);
  t.ends(4000);
}

// The machines are switched on one after the other, some of them twice, while messages get lost.
void tell_first_start(RecoveryPlanBuilder& t) {
  t.plan().cluster.auto_initialise = AutoInitialise::kOn;
  t.plan().cluster.first_position = 0;
  for (int part = 1; part <= t.members(); ++part) {
    const std::string name = std::to_string(part);
    t.fault(
        1, 2 + t.draw("on" + name, 0, 800), {.kind = FaultKind::kCrashLost, .target = t.who(part)});
    if (t.draw("twice" + name, 0, 1) == 0) continue;
    t.fault(900, 950, {.kind = FaultKind::kCrashTorn, .target = t.who(part), .arg = 1 + part});
  }
  t.fault(2, 2000, {.kind = FaultKind::kLoss, .arg = t.draw("lost", 1, 300'000)});
  for (const std::int64_t at : {200, 600, 1100, 1500})
    t.fault(at,
            at + 60,
            {.kind = FaultKind::kCrashLost,
             .target = Role::kRecovering,
             .arg = t.draw("step" + std::to_string(at), 1, 10)});
  t.appends(100, 3900, 1, 100);
  t.appends(1000, 3900, 2, 350);
  t.ends(4000);
}

RunPlan told(RunPlan plan, void (*tell)(RecoveryPlanBuilder&)) {
  RecoveryPlanBuilder teller(
      plan,
      sim::KeyedRandom(plan.world.seed).at("recovery").at(plan.scenario).at(std::uint64_t{0}));
  tell(teller);
  return plan;
}

// Draws three, five or seven members.
int drawn_size(std::uint64_t seed) {
  return 3 + 2 * static_cast<int>(sim::below(sim::KeyedRandom(seed).at("recovery size").draw(), 3));
}

}  // namespace

RunPlan draw_recovery_all_disks(std::uint64_t seed, sim::Profile) {
  // The default profile allows only faults that the log must survive.  This scenario loses all
  // disks, so it uses kBeyond, which has no such limit.
  RunPlan plan = recovery_plan("recovery_all_disks", seed, sim::Profile::kBeyond, 3);
  RecoveryPlanBuilder t(plan, sim::KeyedRandom(seed).at("recovery_all_disks"));
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 900, 1, 20);
  for (int part = 1; part <= 3; ++part) {
    const std::int64_t at = 1000 + t.draw("at" + std::to_string(part), 0, 20);
    t.wipe(at, at + t.draw("down" + std::to_string(part), 25, 500), part);
  }
  t.act(3000, 1, OperationKind::kElect);
  t.act(3000, 2, OperationKind::kRead, 0);
  t.ends(5000);
  return plan;
}

RunPlan draw_recovery_hour(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = recovery_plan("wipe_hour", seed, profile, 5);
  // These settings keep the events so few that the simulated hour takes seconds of real time.
  plan.cluster.chosen_interval = Duration::seconds(2);
  plan.cluster.fetch_positions_max = 256;
  plan.cluster.fetches_in_flight = 3;
  RecoveryPlanBuilder t(plan, sim::KeyedRandom(seed).at("wipe_hour"));
  constexpr std::int64_t kHour = 3'600'000;
  constexpr std::int64_t kMinute = 60'000;
  t.act(1, 1, OperationKind::kElect);
  t.appends(500, kHour, 1, 2500);
  t.appends(20'000, kHour, 2, 5 * kMinute);
  for (std::int64_t at = 2000; at < kHour; at += 10 * kMinute)
    t.act(at, 1, OperationKind::kTruncate, 100);
  for (std::int64_t minute = 0; minute < 60; ++minute) {
    const std::string name = std::to_string(minute);
    const std::int64_t at = minute * kMinute + t.draw("at" + name, 1000, 50'000);
    t.wipe(at,
           at + t.draw("down" + name, 10, 5000),
           static_cast<int>(t.draw("victim" + name, 1, t.members())));
  }
  t.ends(kHour);
  return plan;
}

RunPlan draw_recovery_crash_steps(std::uint64_t seed, sim::Profile profile) {
  return told(recovery_plan("recovery_crash_steps", seed, profile, 3), tell_crash_steps);
}

RunPlan draw_recovery_outnumbered(std::uint64_t seed, sim::Profile profile) {
  return told(recovery_plan("recovery_outnumbered", seed, profile, 7), tell_outnumbered);
}

RunPlan draw_first_start(std::uint64_t seed, sim::Profile profile) {
  return told(recovery_plan("first_start", seed, profile, drawn_size(seed)), tell_first_start);
}

}  // namespace holdfast::scenarios
