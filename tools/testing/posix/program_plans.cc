#include "tools/testing/posix/program_plans.h"

#include <algorithm>

#include "sim/explore/node_factory.h"
#include "sim/plan/keyed_random.h"

#include "scenarios/subjects/protocols/plans.h"
#include "tools/testing/posix/left_out.h"
#include "tools/testing/posix/remote_process.h"
#include "tools/testing/posix/strikes.h"

namespace holdfast::posix {
namespace {

// Moves each planned disk error to the time of the next client call, and makes it longer and more
// likely to strike.  A program's disk is mostly idle, so errors at random times would rarely hit.
void aim_disk_errors(scenarios::RunPlan& plan, Duration timeout) {
  for (sim::Fault& fault : plan.faults) {
    if (fault.kind < sim::FaultKind::kOpenError || fault.kind > sim::FaultKind::kDiskFull) continue;
    const auto next =
        std::ranges::lower_bound(plan.operations, fault.at, {}, &scenarios::Operation::at);
    if (next != plan.operations.end()) fault.at = next->at;
    fault.duration = std::max(fault.duration, timeout);
    fault.arg = fault.kind == sim::FaultKind::kDiskFull
                    ? fault.arg / 10 + 1
                    : std::max<std::int64_t>(fault.arg, 300'000);
  }
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
}

// Half of the runs have up to eight signals.
void add_signals(scenarios::RunPlan& plan, const testing::Program& program) {
  const sim::KeyedRandom random = sim::KeyedRandom(plan.world.seed).at("signals");
  if (program.signals.empty() || !sim::chance(random.draw(0), 500'000)) return;
  for (auto left = sim::below(random.draw(1), 8) + 1; left > 0; --left) {
    const sim::KeyedRandom key = random.at(left);
    plan.operations.push_back(
        {.at = sim::uniform(key.draw(0), Duration(), plan.world.length),
         .node = {static_cast<std::uint8_t>(sim::uniform(key.draw(1), 1, program.nodes))},
         .kind = scenarios::OperationKind::kAsk,
         .call = request_for(program.signals[sim::below(key.draw(2), program.signals.size())])});
  }
  std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
}

// A third of the runs try up to four times to kill a child.  Many children exist only during a
// client's call, so each attempt comes shortly after a call has begun.
void add_kills(scenarios::RunPlan& plan, const testing::Program& program) {
  const sim::KeyedRandom random = sim::KeyedRandom(plan.world.seed).at("children");
  const std::size_t planned = plan.operations.size();
  if (!kills_children(program) || planned == 0 || !sim::chance(random.draw(0), 333'333)) return;
  for (auto left = sim::below(random.draw(1), 4) + 1; left > 0; --left) {
    const sim::KeyedRandom key = random.at(left);
    const Duration at = plan.operations[sim::below(key.draw(0), planned)].at +
                        sim::log_uniform(key.draw(1), program.timeout / 100, program.timeout);
    plan.operations.push_back(
        {.at = std::min(at, plan.world.length),
         .node = {static_cast<std::uint8_t>(sim::uniform(key.draw(2), 1, program.nodes))},
         .kind = scenarios::OperationKind::kAsk,
         .call = std::string(kKillChildRequest)});
  }
  std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
}

// Adds further draws of calls until the plan has `least` of them.
void add_calls(scenarios::RunPlan& plan, testing::Protocol protocol, int least) {
  scenarios::RunPlan more{.world = plan.world};
  while (std::ssize(plan.operations) < least) {
    const int lack = least - static_cast<int>(plan.operations.size());
    protocol.calls_max = std::max(lack, 10);
    more.world.seed = mix(more.world.seed, 1);
    testing::user::draw_items(protocol, more);
    more.operations.resize(std::min(more.operations.size(), static_cast<std::size_t>(lack)));
    plan.operations.insert(plan.operations.end(), more.operations.begin(), more.operations.end());
  }
  std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
}

void weigh_calls(scenarios::RunPlan& plan, const PlanSource& source) {
  const std::vector<std::uint32_t>& weights = source.choices.weights;
  if (std::ranges::count(weights, 1U) == std::ssize(weights)) return;
  if (std::ranges::max(weights) == 0) plan.operations.clear();
  const sim::KeyedRandom random = sim::KeyedRandom(plan.world.seed).at("weights");
  for (std::size_t i = 0; i < plan.operations.size(); ++i)
    plan.operations[i].call = source.program.calls[sim::weighted(random.draw(i), weights)].name;
}

// Moves each fault of a client's machine to a node.  Faults of the links stay as they are.
void spare_clients(scenarios::RunPlan& plan, int nodes) {
  std::vector<sim::Fault> kept;
  for (sim::Fault fault : plan.faults) {
    NodeId* const target = std::get_if<NodeId>(&fault.target);
    if (target != nullptr && sim::info(fault.kind).fault_class >= sim::FaultClass::kCrashes)
      target->value = static_cast<std::uint8_t>((target->value - 1) % nodes + 1);
    // A crash of all machines would otherwise name some nodes twice.
    if (std::ranges::count(kept, fault) == 0) kept.push_back(fault);
  }
  plan.faults = std::move(kept);
}

std::string_view group_name_of(const sim::FaultInfo& fault) {
  using enum sim::FaultClass;
  if (fault.fault_class < kCrashes) return "network";
  if (fault.fault_class == kCrashes)
    return fault.kind == sim::FaultKind::kRestart ? "kill" : "power";
  if (fault.fault_class == kPauses) return "pause";
  if (fault.fault_class == kClocks) return "clock";
  if (fault.fault_class != kDisks) return "";
  return std::ranges::count(testing::disk_errors(), fault.kind) != 0 ? "disk_errors" : "slow_disk";
}

}  // namespace

std::vector<FaultGroup> fault_groups() {
  std::vector<FaultGroup> groups{{"network", "faults of the network"},
                                 {"power", "losses of power"},
                                 {"kill", "the fault restart"},
                                 {"pause", "pauses"},
                                 {"clock", "faults of clocks"},
                                 {"disk_errors", "disk errors"},
                                 {"slow_disk", "slow disks"}};
  for (FaultGroup& group : groups)
    for (const sim::FaultInfo& fault : sim::kFaultCatalogue)
      if (group_name_of(fault) == group.name) group.kinds.push_back(fault.kind);
  return groups;
}

bool kills_children(const testing::Program& program) {
  return program.kills_children &&
         program.calls.size() + program.signals.size() < explore::kOperationKinds;
}

void fit_world(const PlanSource& source, scenarios::RunPlan& plan) {
  const testing::Program& program = source.program;
  // The longest delay before a restart is raised to four of the program's timeouts.  A process that
  // exits at once would otherwise be started thousands of times.
  plan.world.restart_max = std::max(plan.world.restart_max, program.timeout * 4);
  if (program.has_journal) plan.world.disk.directories = sim::DirectoryModel::kJournaled;
  if (!source.choices.needs_faults) return;
  if (std::ranges::count(program.without, sim::FaultKind::kDrift) != 0)
    plan.world.clock.drift_max_ppm = 0;
  // Each seed turns some classes of faults off.  The test may allow only those.
  constexpr std::uint64_t kAttemptsMax = 8;
  for (std::uint64_t attempt = 0; attempt < kAttemptsMax && plan.faults.empty(); ++attempt) {
    plan.world.schedule =
        testing::user::draw_plan(source.protocol, mix(plan.world.seed, attempt)).world.schedule;
    testing::user::draw_items(source.protocol, plan);
  }
}

void draw_program_items(const PlanSource& source, scenarios::RunPlan& plan) {
  const auto& [program, protocol, choices] = source;
  testing::Protocol only_calls = protocol;
  only_calls.requests.clear();
  testing::user::draw_items(only_calls, plan);
  add_calls(plan, only_calls, choices.calls_min);
  weigh_calls(plan, source);
  if (choices.spares_clients) spare_clients(plan, program.nodes);
  aim_disk_errors(plan, program.timeout);
  add_kills(plan, program);
  add_signals(plan, program);
  if (choices.has_strikes) add_strikes(plan, program);
}

}  // namespace holdfast::posix
