#include <cstdint>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "scenarios/cluster/wanted_members.h"
#include "scenarios/script/commands.h"

namespace holdfast::scenarios::script {
namespace {

std::string change(const ScriptCluster::Call& call, const sim::NodeSet& wanted, Duration patience) {
  const MemberList now = call.node.members().describe();
  // Any machine is offered as a new member, because the coordinator itself refuses a machine that
  // is not waiting to join.
  const auto anybody = [](NodeId) { return true; };
  const ChangeResult result =
      call.node.change_members(wanted_members(now, wanted, anybody), now.version, patience);
  if (result.ok()) return "ok";
  const std::string why = result.why.empty() ? "" : ": " + result.why;
  return fmt::format("failed: {}{}", failure_text(result.failure), why);
}

}  // namespace

// The first member's client changes the member list to the members that follow.  The client gives
// up after `patience` (default 1s).  With `cluster nodes=4 newcomers=1`, n4 is not a member at
// first.
// Example: members n1 n1 n2 n4
void run_members(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({"patience", "for"});
  const std::vector<NodeId> nodes = nodes_of(stage, command);
  if (nodes.size() < 2) {
    throw ScriptError("members needs whom to ask and who is wanted: members n1 n1 n2 n4");
  }
  const NodeId asked = live_node_of(stage, command.words()[0]);
  sim::NodeSet wanted;
  std::string names;
  for (std::size_t i = 1; i < nodes.size(); ++i) {
    wanted = wanted | sim::NodeSet::of(nodes[i]);
    names += " " + command.words()[i];
  }
  const Duration patience = command.time("patience").value_or(Duration::seconds(1));
  stage.begin(asked, "members" + names, [wanted, patience](const auto& call) {
    return change(call, wanted, patience);
  });
  stage.settle(command.time("for").value_or(kDefaultTimeout));
}

}  // namespace holdfast::scenarios::script
