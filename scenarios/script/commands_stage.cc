#include <fmt/format.h>

#include "protocol/model/text.h"

#include "sim/plan/text.h"

#include "scenarios/script/commands.h"
#include "scenarios/script/frame_text.h"

namespace holdfast::scenarios::script {
namespace {

// Scripts may use short names for the members' settings.  Returns the full name.
std::string setting_of(const std::string& name, const ClusterOptions& members) {
  if (name == "first") return "log.first_position";
  for (const auto& [full_name, value] : list_options(members))
    if (full_name == "log." + name) return full_name;
  return name;
}

void retire(ScriptContext& script_context) {
  if (script_context.stage == nullptr) return;
  script_context.stage->finish();
  for (std::string& violation : script_context.stage->new_violations())
    script_context.violations.push_back(std::move(violation));
  script_context.stage.reset();
}

std::string state_of(ScriptCluster& stage, NodeId id) {
  Node* node = stage.cluster().node(id);
  if (node == nullptr) return "is down";
  const LogImage& image = node->image();
  const Metadata& metadata = image.metadata();
  std::string text(status_name(metadata.status));
  if (node->coordinating()) text += " coordinator";
  text += fmt::format(
      " promised={} begin={}", to_text(metadata.promised), image.begin().position.value);
  if (image.begin().made_at) text += fmt::format(" begin_at={}", image.begin().made_at->value);
  // The first list only repeats the command `cluster`.
  if (metadata.list && metadata.list->version > 1) text += " members=" + list_text(*metadata.list);
  text += image.end() ? fmt::format(" end={}", image.end()->value) : " empty";
  std::string_view separator = " learned=";
  for (const Interval& run : image.learned_intervals()) {
    text += separator;
    text += run.first == run.last ? fmt::format("{}", run.first.value)
                                  : fmt::format("{}-{}", run.first.value, run.last.value);
    separator = ",";
  }
  return text;
}

}  // namespace

// Replaces the cluster by a new one, in which every member is VOTING and has an empty log.  The
// options are settings of the members (`holdfast-sim list`; "log." may be left out) or of the
// world.
// Example: cluster nodes=5 window=4 store=leveldb first=100 write_deadline=300ms
void run_cluster(ScriptContext& script_context, const Command& command) {
  sim::WorldOptions world = ScriptCluster::quiet_world();
  ClusterOptions members = ScriptCluster::calm_members();
  if (!command.words().empty()) {
    throw ScriptError("cluster takes options only, such as nodes=3");
  }
  for (const auto& [name, value] : command.options()) {
    const std::string problem = set_option(world, members, setting_of(name, members), value);
    if (!problem.empty()) throw ScriptError(fmt::format("cluster {}={}: {}", name, value, problem));
  }
  world.quorum = world.nodes / 2 + 1;
  for (const std::string& problem : {sim::validate(world), validate(members)}) {
    if (!problem.empty()) throw ScriptError("cluster: " + problem);
  }
  retire(script_context);
  script_context.stage = std::make_unique<ScriptCluster>(world, members, script_context.shown);
}

// With `on`, the output shows messages and the members' actions.  With `off`, it shows only the
// clients' results.
// Example: trace on
void run_trace(ScriptContext& script_context, const Command& command) {
  if (command.words().size() != 1 || (command.words()[0] != "on" && command.words()[0] != "off")) {
    throw ScriptError("trace needs one word: on or off");
  }
  script_context.shown = command.words()[0] == "on" ? Trace::Shown::kYes : Trace::Shown::kNo;
  if (script_context.stage != nullptr) script_context.stage->trace().show(script_context.shown);
}

// Lets the given time pass.
// Example: run 500ms
void run_run(ScriptContext& script_context, const Command& command) {
  command.allow_options({});
  const auto length =
      command.words().size() == 1 ? sim::parse_duration(command.words()[0]) : std::nullopt;
  if (!length || *length < Duration()) throw ScriptError("run needs one time, such as 500ms");
  cluster_of(script_context).run(*length);
}

// Shows each member's state in memory: its promise, its learned positions, and its votes whose
// outcome it does not know.  Without names, all members are shown.
// Example: show n1 n2
void run_show(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  std::vector<NodeId> nodes;
  if (command.words().empty()) {
    for (int i = 0; i < stage.nodes(); ++i)
      nodes.push_back(sim::node_at(static_cast<unsigned>(i)));
  } else {
    nodes = nodes_of(stage, command);
  }
  for (const NodeId id : nodes) {
    stage.trace().say(name_of(id), state_of(stage, id));
    Node* node = stage.cluster().node(id);
    if (node == nullptr || !node->image().end()) continue;
    const LogImage& image = node->image();
    for (const Action& action : image.in_memory(image.begin().position, *image.end())) {
      if (!action.learned) stage.trace().say("", to_text(action));
    }
  }
}

}  // namespace holdfast::scenarios::script
