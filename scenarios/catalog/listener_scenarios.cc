#include "scenarios/catalog/listener_scenarios.h"

#include <algorithm>
#include <array>

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/wipes.h"

namespace holdfast::scenarios {
namespace {

using sim::Fault;
using sim::FaultKind;
using sim::KeyedRandom;
using sim::NodeSet;

constexpr int kMembers = 5;
constexpr int kMachines = 65;

NodeId any_machine(std::uint64_t draw) {
  return sim::node_at(static_cast<unsigned>(sim::below(draw, kMachines)));
}

// Draws a fault of any one machine, which may be a member or a listener (a replica without a vote).
Fault draw_trouble(const KeyedRandom& key, Duration length) {
  constexpr std::array kKinds{FaultKind::kCrashLost,
                              FaultKind::kCrashTorn,
                              FaultKind::kRestart,
                              FaultKind::kWipe,
                              FaultKind::kIsolate,
                              FaultKind::kCut,
                              FaultKind::kFreeze,
                              FaultKind::kPause,
                              FaultKind::kSlow,
                              FaultKind::kJump,
                              FaultKind::kSyncError,
                              FaultKind::kWriteError,
                              FaultKind::kDiskFull,
                              FaultKind::kDiskStall};
  Fault fault{.kind = kKinds[sim::below(key.draw(0), kKinds.size())],
              .at = sim::uniform(key.draw(1), Duration(), length),
              .duration = {},
              .target = any_machine(key.draw(2))};
  const sim::FaultInfo& info = sim::info(fault.kind);
  if (info.lasts) fault.duration = sim::log_uniform(key.draw(3), length / 200, length / 4);
  if (fault.kind == FaultKind::kCut || fault.kind == FaultKind::kFreeze) {
    fault.arg = sim::uniform(key.draw(4), 0, 2);
  } else if (info.arg == sim::ArgMeaning::kPpm) {
    fault.arg = sim::log_uniform(key.draw(4), 10'000, sim::kWhole);
  } else if (info.arg == sim::ArgMeaning::kTime) {
    fault.arg = sim::log_uniform(key.draw(4), length / 1000, length / 20).ns();
  }
  return fault;
}

// Many machines fail at once, as if a switch or the power had failed, so that many listeners look
// for another upstream at the same time.
void add_storm(RunPlan& plan, const KeyedRandom& key) {
  constexpr std::array kKinds{FaultKind::kRestart, FaultKind::kIsolate, FaultKind::kPause};
  const FaultKind kind = kKinds[sim::below(key.draw(0), kKinds.size())];
  const Duration at = sim::uniform(key.draw(1), Duration(), plan.world.length);
  const std::int64_t share = sim::uniform(key.draw(2), 100'000, 900'000);
  for (int i = 0; i < kMachines; ++i) {
    const NodeId machine = sim::node_at(static_cast<unsigned>(i));
    const KeyedRandom own = key.at(machine.value);
    if (!sim::chance(own.draw(0), share)) continue;
    plan.faults.push_back(
        {.kind = kind,
         .at = at,
         .duration = sim::log_uniform(own.draw(1), plan.world.length / 200, plan.world.length / 8),
         .target = machine});
  }
}

// Draws a member list of one to seven machines.  More than half of the picks come from the machines
// that are members at the start of the run.
NodeSet draw_members(const KeyedRandom& key) {
  const std::int64_t size = sim::uniform(key.draw(0), 1, 7);
  NodeSet members;
  for (std::uint64_t i = 1; members.size() < size; ++i) {
    const bool is_old = i < 20 && sim::chance(key.at(i).draw(0), 600'000);
    const std::uint64_t draw = key.at(i).draw(1);
    members = members |
              NodeSet::of(is_old ? sim::node_at(static_cast<unsigned>(sim::below(draw, kMembers)))
                                 : any_machine(draw));
  }
  return members;
}

}  // namespace

RunPlan draw_listeners(std::uint64_t seed, sim::Profile profile) {
  const KeyedRandom key = KeyedRandom(seed).at("listeners");
  RunPlan plan = draw_wipes(seed, profile);
  plan.scenario = "listeners";
  plan.world.nodes = kMachines;
  plan.world.quorum = kMachines / 2 + 1;
  plan.world.down_max = kMachines;
  plan.world.broken_disks_max = kMachines;
  plan.world.length = plan.world.length * sim::uniform(key.at("length").draw(), 1, 3);
  plan.liveness_events_max *= 20;
  plan.events_max *= 20;
  ClusterOptions& cluster = plan.cluster;
  cluster.newcomers = kMachines - kMembers;
  cluster.auto_initialise = AutoInitialise::kOff;
  cluster.preferred = 0;
  cluster.feeds_max = static_cast<std::size_t>(sim::uniform(key.at("feeds").draw(), 3, 8));
  // The intervals are shortened, so that listeners (replicas without a vote) send many requests for
  // entries in one run.
  const Duration turn = cluster.election_deadline / 40;
  cluster.chosen_interval = std::min(cluster.chosen_interval, turn);
  cluster.resend_min = std::min(cluster.resend_min, turn * 2);
  cluster.recovery_pause = std::min(cluster.recovery_pause, turn);
  if (!sim::chance(key.at("leveldb").draw(), 50'000)) cluster.store = StoreKind::kMemory;

  const std::int64_t troubles = sim::log_uniform(key.at("troubles").draw(), 1, 80);
  for (std::int64_t i = 0; i < troubles; ++i) {
    const auto one = key.at("trouble").at(static_cast<std::uint64_t>(i));
    plan.faults.push_back(draw_trouble(one, plan.world.length));
  }
  const std::int64_t storms = sim::uniform(key.at("storms").draw(), 0, 2);
  for (std::int64_t i = 0; i < storms; ++i)
    add_storm(plan, key.at("storm").at(static_cast<std::uint64_t>(i)));
  std::ranges::stable_sort(plan.faults, {}, &Fault::at);

  // Clients read at any machine, whether it is a member or a listener.
  const std::int64_t reads = sim::uniform(key.at("reads").draw(), 0, 12);
  for (std::int64_t i = 0; i < reads; ++i) {
    const auto one = key.at("read").at(static_cast<std::uint64_t>(i));
    plan.operations.push_back({.at = sim::uniform(one.draw(0), Duration(), plan.world.length),
                               .node = any_machine(one.draw(1)),
                               .kind = OperationKind::kBarrier});
  }
  const std::int64_t changes = sim::uniform(key.at("changes").draw(), 0, 6);
  for (std::int64_t i = 0; i < changes; ++i) {
    const auto one = key.at("change").at(static_cast<std::uint64_t>(i));
    plan.operations.push_back({.at = sim::uniform(one.draw(0), Duration(), plan.world.length),
                               .node = sim::node_at(0),
                               .kind = OperationKind::kChange,
                               .members = draw_members(one.at("members"))});
  }
  std::ranges::stable_sort(plan.operations, {}, &Operation::at);
  return plan;
}

}  // namespace holdfast::scenarios
