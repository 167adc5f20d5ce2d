#include "scenarios/catalog/mesos_scenarios.h"

#include <string>

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

using sim::Fault;
using sim::FaultKind;
using sim::NodeSet;

NodeSet nodes(std::initializer_list<std::uint8_t> ids) {
  NodeSet set;
  for (const std::uint8_t id : ids)
    set = set | NodeSet::of(NodeId{id});
  return set;
}

// Returns a plan without random faults.  The delays are random, but short compared with the steps
// of the scenario.
RunPlan mesos_plan(std::string_view name, std::uint64_t seed, sim::Profile profile, int members) {
  RunPlan plan;
  const ClusterOptions drawn = draw_cluster_options(seed);
  plan.scenario = std::string(name);
  plan.world.seed = seed;
  plan.world.nodes = members;
  plan.world.quorum = members / 2 + 1;
  plan.world.profile = profile;
  plan.world.length = Duration::seconds(3);
  plan.world.network.delay_base = ms(1);
  plan.world.network.delay_spread = ms(4);
  plan.cluster.store = drawn.store;
  plan.cluster.first_position = drawn.first_position;
  // Mesos writes one position at a time.
  plan.cluster.window = 1;
  // As in Mesos, an election omits its last phase, in which a quorum stores the result.  That
  // record would tell a member that has lost its disk about the election that it has forgotten.
  plan.cluster.mesos_compat.d14 = true;
  // Members announce chosen positions only together with other messages.
  plan.cluster.chosen_interval = Duration::seconds(10);
  return plan;
}

void add_operation_ms(RunPlan& plan, std::int64_t at_ms, std::uint8_t node, OperationKind kind) {
  plan.operations.push_back(
      {.at = ms(at_ms),
       .node = NodeId{node},
       .kind = kind,
       .arg = kind == OperationKind::kTruncate ? std::uint32_t{1000} : std::uint32_t{1}});
}

// Returns a fault on the links between `node` and `others`.  during() gives the fault its times.
Fault on_links(FaultKind kind,
               std::uint8_t node,
               std::initializer_list<std::uint8_t> others,
               sim::Direction direction) {
  return {.kind = kind,
          .target = NodeId{node},
          .group = {.nodes = nodes(others)},
          .arg = static_cast<std::int64_t>(direction)};
}

void during(RunPlan& plan, std::int64_t from_ms, std::int64_t to_ms, Fault fault) {
  fault.at = ms(from_ms);
  fault.duration = ms(to_ms - from_ms);
  plan.faults.push_back(fault);
}

}  // namespace

// There are five members.  All elect n1, and then n2, n3 and n4 elect n2. n5 has not heard of n2's
// ballot when it votes for x under it.  That vote completes the quorum {n2, n3, n5}, so x is
// acknowledged.  An older write y of n1 for the same position arrives late. n5 has promised only
// n1's ballot, and a vote raises no promise, so y replaces x.  Now {n1, n4, n5} elect n4, which
// finds y twice and never finds x.
RunPlan draw_mesos_g1(std::uint64_t seed, sim::Profile profile) {
  using sim::Direction;
  RunPlan plan = mesos_plan("mesos_g1", seed, profile, 5);
  plan.cluster.mesos_compat.d1 = true;
  constexpr std::int64_t kEnd = 3000;

  add_operation_ms(plan, 10, 1, OperationKind::kElect);
  // n1 appends a value, y.  Its write is delayed on the way to n5, and reaches no other member.
  during(plan, 300, 800, on_links(FaultKind::kFreeze, 1, {5}, Direction::kOut));
  during(plan, 300, 1000, on_links(FaultKind::kCut, 1, {2, 3, 4}, Direction::kBoth));
  add_operation_ms(plan, 310, 1, OperationKind::kAppend);
  // n2 is elected without n1 and n5.
  during(plan, 350, 600, on_links(FaultKind::kCut, 5, {2, 3, 4}, Direction::kBoth));
  add_operation_ms(plan, 400, 2, OperationKind::kElect);
  // n2 appends a value, x, which reaches n3 and n5.  Then n2 and n3 are cut off from the others.
  during(plan, 600, 780, on_links(FaultKind::kCut, 4, {2, 3}, Direction::kBoth));
  add_operation_ms(plan, 700, 2, OperationKind::kAppend);
  during(plan, 780, kEnd, {.kind = FaultKind::kSplit, .group = {.nodes = nodes({2, 3})}});
  // n1's delayed write has reached n5 at 800 ms and replaced n5's vote for n2's entry.  Now n4 is
  // elected and reads the log.
  add_operation_ms(plan, 1500, 4, OperationKind::kElect);
  add_operation_ms(plan, 2500, 4, OperationKind::kRead);
  return plan;
}

// There are five members.  All elect n1, and then n2, n3 and n4 elect n2. n1 and n5 hear nothing of
// that election, and n4 does not hear how it ended. n3 loses its disk and learns the log from n1,
// n4 and n5.  Its promise to n2 is forgotten, so n1 still finds the quorum {n1, n3, n5} for x,
// while n2 finds {n2, n3, n4} for y at the same position.  Both entries are acknowledged.
//
// (With three members, the recovering member would ask n2 itself, hear that n2 coordinates, and
// tell n1.)
RunPlan draw_mesos_g2a(std::uint64_t seed, sim::Profile profile) {
  using sim::Direction;
  RunPlan plan = mesos_plan("mesos_g2a", seed, profile, 5);
  // Mesos has no marks, and the times below leave no room for their checks.
  plan.cluster.keeps_marks = false;
  plan.cluster.mesos_compat.d2 = true;
  constexpr std::int64_t kEnd = 3000;

  add_operation_ms(plan, 10, 1, OperationKind::kElect);
  during(plan, 300, kEnd, on_links(FaultKind::kCut, 2, {1, 5}, Direction::kBoth));
  // n4's promise is delayed.  By the time that it arrives and elects n2, n2 can reach no other
  // member.
  during(plan, 390, 450, on_links(FaultKind::kFreeze, 4, {2}, Direction::kOut));
  add_operation_ms(plan, 400, 2, OperationKind::kElect);
  during(plan, 420, 1200, on_links(FaultKind::kCut, 2, {3, 4}, Direction::kOut));
  during(plan, 600, 700, {.kind = FaultKind::kWipe, .target = NodeId{3}});
  // Without this cut, n4 would refuse x, and n1 would step down.
  during(plan, 1300, kEnd, on_links(FaultKind::kCut, 1, {4}, Direction::kBoth));
  add_operation_ms(plan, 1400, 1, OperationKind::kAppend);
  add_operation_ms(plan, 1700, 2, OperationKind::kAppend);
  return plan;
}

// There are five members. n1 proposes x, and n1 and n5 vote for it; n1's messages to the others are
// held or lost. n5 loses its disk and learns the log from n2, n3 and n4, which never had x.  Now n2
// gets x and votes.  Together with n5's lost vote, n1 counts three votes, and x is acknowledged.
// Then n3, n4 and n5 go on without n1 and n2, and put y at the same position.
RunPlan draw_mesos_g2b(std::uint64_t seed, sim::Profile profile) {
  using sim::Direction;
  RunPlan plan = mesos_plan("mesos_g2b", seed, profile, 5);
  plan.cluster.mesos_compat.d2 = true;
  constexpr std::int64_t kEnd = 3000;

  add_operation_ms(plan, 10, 1, OperationKind::kElect);
  during(plan, 300, 1300, on_links(FaultKind::kFreeze, 1, {2}, Direction::kOut));
  during(plan, 300, kEnd, on_links(FaultKind::kCut, 1, {3, 4}, Direction::kBoth));
  add_operation_ms(plan, 310, 1, OperationKind::kAppend);
  during(plan, 400, kEnd, on_links(FaultKind::kCut, 1, {5}, Direction::kBoth));
  during(plan, 450, 550, {.kind = FaultKind::kWipe, .target = NodeId{5}});
  // n2 is cut off from n3, n4 and n5 before n1's delayed write reaches it at 1300 ms.  So these
  // three do not hear of that write, and n4 appends another value at its position.
  during(plan, 1200, kEnd, on_links(FaultKind::kCut, 2, {3, 4, 5}, Direction::kBoth));
  add_operation_ms(plan, 1800, 4, OperationKind::kAppend);
  return plan;
}

// There are three members. n1 is elected, and then all elect n2. n1's client truncates the log, is
// refused, and ignores the answer (as Mesos' own state store does). n2 writes x, and n1 goes on to
// write y at the same position and under the same ballot, which n1 has taken from the refusal. n3
// votes for both values, so each has a quorum.
RunPlan draw_mesos_g3(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = mesos_plan("mesos_g3", seed, profile, 3);
  plan.cluster.mesos_compat.d3 = true;
  plan.cluster.careless_clients = 1;
  plan.world.length = Duration::seconds(2);

  add_operation_ms(plan, 10, 1, OperationKind::kElect);
  add_operation_ms(plan, 300, 1, OperationKind::kAppend);
  add_operation_ms(plan, 500, 2, OperationKind::kElect);
  add_operation_ms(plan, 800, 1, OperationKind::kTruncate);
  add_operation_ms(plan, 900, 2, OperationKind::kAppend);
  add_operation_ms(plan, 1000, 1, OperationKind::kAppend);
  return plan;
}

}  // namespace holdfast::scenarios
