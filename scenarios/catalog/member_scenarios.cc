#include "scenarios/catalog/member_scenarios.h"

#include <algorithm>

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/durations.h"
#include "scenarios/catalog/wipes.h"

namespace holdfast::scenarios {

void let_members_change(RunPlan& plan, std::int64_t changes_max) {
  const sim::KeyedRandom key = sim::KeyedRandom(plan.world.seed).at("members");
  const std::int64_t nodes = plan.world.nodes;
  HOLDFAST_REQUIRE(nodes >= 2, nodes);
  plan.cluster.newcomers = sim::uniform(key.at("newcomers").draw(), 1, nodes - 1);
  plan.cluster.auto_initialise = AutoInitialise::kOff;
  plan.cluster.preferred = 0;
  // Each machine may pass the log on to at least two listeners (replicas without a vote).  With
  // only one, eight machines could form a chain that is longer than Listener::kDepthMax.
  plan.cluster.feeds_max = static_cast<std::size_t>(sim::uniform(key.at("feeds").draw(), 2, 4));
  const auto any_of = [&](std::uint64_t draw) {
    return sim::NodeSet{
        static_cast<std::uint64_t>(sim::uniform(draw, 1, (std::int64_t{1} << nodes) - 1))};
  };
  const auto at = [&](std::uint64_t draw) {
    return sim::uniform(draw, Duration(), plan.world.length);
  };
  const std::int64_t changes = sim::uniform(key.at("changes").draw(), 1, changes_max);
  for (std::int64_t i = 0; i < changes; ++i) {
    const sim::KeyedRandom one = key.at("change").at(static_cast<std::uint64_t>(i));
    plan.operations.push_back({.at = at(one.draw(0)),
                               .node = sim::node_at(static_cast<unsigned>(
                                   sim::below(one.draw(1), static_cast<std::uint64_t>(nodes)))),
                               .kind = OperationKind::kChange,
                               .members = any_of(one.draw(2))});
    // Sometimes a disk is lost just after the change begins.  Its member may already have confirmed
    // that it has the whole log, which a quorum must do before the next member list is written.
    const Duration lost = plan.operations.back().at + sim::log_uniform(one.draw(6), ms(1), ms(300));
    if (lost < plan.world.length && sim::chance(one.draw(7), 150'000)) {
      plan.faults.push_back({.kind = sim::FaultKind::kWipe,
                             .at = lost,
                             .duration = sim::log_uniform(one.draw(8), ms(1), ms(100)),
                             .target = sim::node_at(static_cast<unsigned>(
                                 sim::below(one.draw(9), static_cast<std::uint64_t>(nodes))))});
    }
    if (!sim::chance(one.draw(3), 300'000)) continue;
    plan.operations.push_back({.at = at(one.draw(4)),
                               .node = sim::node_at(0),
                               .kind = OperationKind::kTruncate,
                               .arg = static_cast<std::uint32_t>(sim::below(one.draw(5), 4))});
  }
  std::ranges::stable_sort(plan.operations, {}, &Operation::at);
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
}

// Before the member list changes, a quorum must confirm that it has the whole log.  Here a stalled
// disk keeps the coordinator waiting for one such confirmation.  Meanwhile another member, which
// has confirmed already, loses its disk and comes back.
void add_losses_at_confirmations(RunPlan& plan, const sim::KeyedRandom& key) {
  const auto nodes = static_cast<std::uint64_t>(plan.world.nodes);
  for (const Operation& change : plan.operations) {
    const sim::KeyedRandom one = key.at(static_cast<std::uint64_t>(change.at.ns()));
    const Duration stall = plan.cluster.election_deadline / sim::uniform(one.draw(0), 1, 4);
    if (change.kind != OperationKind::kChange || change.at + stall >= plan.world.length ||
        !sim::chance(one.draw(1), 400'000))
      continue;
    const auto any = [&](std::uint64_t draw) {
      return sim::node_at(static_cast<unsigned>(sim::below(one.draw(draw), nodes)));
    };
    plan.faults.push_back(
        {.kind = sim::FaultKind::kDiskStall, .at = change.at, .duration = stall, .target = any(2)});
    plan.faults.push_back({.kind = sim::FaultKind::kWipe,
                           .at = change.at + stall / 2,
                           .duration = stall / 16,
                           .target = any(3)});
  }
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
}

RunPlan draw_change_members(std::uint64_t seed, sim::Profile profile) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("change_members");
  RunPlan plan = draw_wipes(seed, profile);
  plan.scenario = "change_members";
  ClusterOptions& cluster = plan.cluster;
  const Duration turn = cluster.election_deadline / 40;
  plan.world.length = plan.world.length * sim::uniform(key.at("length").draw(), 1, 4);
  // The pauses before retries are shortened, so that a change of the member list can make progress
  // between two elections.
  cluster.resend_min = std::min(cluster.resend_min, turn * 2);
  cluster.recovery_pause = std::min(cluster.recovery_pause, turn);
  const std::int64_t rivalry = sim::uniform(key.at("rivalry").draw(), 0, 100);
  std::erase_if(plan.operations, [&](const Operation& operation) {
    const auto one = key.at("rival").at(static_cast<std::uint64_t>(operation.at.ns()));
    return operation.kind == OperationKind::kElect && operation.at > turn &&
           !sim::chance(one.draw(), rivalry * 10'000);
  });
  // A change of the member list uses the election timeout to decide that a silent member is dead.
  // So a short timeout is set even if the application holds the elections.
  if (cluster.elections == Elections::kByApplication) {
    cluster.election_timeout = turn * sim::uniform(key.at("timeout").draw(), 1, 3);
    cluster.heartbeat_interval = cluster.election_timeout / 4;
  }
  let_members_change(plan, 8);
  add_losses_at_confirmations(plan, key.at("confirmations"));
  return plan;
}

}  // namespace holdfast::scenarios
