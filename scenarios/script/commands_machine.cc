#include <array>

#include <fmt/format.h>

#include "scenarios/script/commands.h"

namespace holdfast::scenarios::script {
namespace {

// A member opens its directory within this time.
constexpr Duration kBootTime = Duration::milliseconds(5);

bool is_up(ScriptCluster& stage, NodeId node) {
  return stage.cluster().node(node) != nullptr;
}

}  // namespace

// The members lose power.  Their unsynced data is lost, and their clients get no answers.
// Example: crash n1
void run_crash(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  for (const NodeId node : nodes_of(stage, command)) {
    if (!is_up(stage, node)) throw ScriptError(name_of(node) + " is down already");
    stage.world().crash(node, sim::CrashChoice{});
  }
}

// Members that are down start again.
// Example: restart n1
void run_restart(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  for (const NodeId node : nodes_of(stage, command)) {
    if (is_up(stage, node)) throw ScriptError(name_of(node) + " is up: crash it first");
    stage.world().boot(node);
  }
  stage.run(kBootTime);
}

// The members lose power and the contents of their disks, and start again.
// Example: wipe n3
void run_wipe(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  for (const NodeId node : nodes_of(stage, command)) {
    if (!is_up(stage, node)) throw ScriptError(name_of(node) + " is down: restart it first");
    const std::array faults{sim::Fault{.kind = sim::FaultKind::kWipe,
                                       .at = stage.world().now() - Instant(),
                                       .duration = kBootTime,
                                       .target = node,
                                       .group = {},
                                       .arg = 0}};
    const auto wipes = [&] { return stage.world().counters().injected_of(sim::FaultKind::kWipe); };
    const std::uint64_t before = wipes();
    stage.world().schedule(faults);
    stage.run(kBootTime * 2);
    if (wipes() == before) {
      throw ScriptError(name_of(node) +
                        " keeps its disk: too few others vote for the log to survive the loss; let "
                        "them recover first, or add profile=beyond to the cluster");
    }
  }
}

// The members' disks accept jobs but finish none, until `resume`.
// Example: stall n2
void run_stall(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  for (const NodeId node : nodes_of(stage, command))
    stage.world().disk(node).set_stalled();
}

// The members' stalled disks continue.
// Example: resume n2
void run_resume(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  for (const NodeId node : nodes_of(stage, command))
    stage.world().disk(node).clear_stalled();
  stage.run(kBootTime);
}

}  // namespace holdfast::scenarios::script
