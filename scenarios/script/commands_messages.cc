#include <limits>

#include <fmt/format.h>

#include "scenarios/script/commands.h"
#include "scenarios/script/frame_text.h"

namespace holdfast::scenarios::script {
namespace {

// Within this time a released message arrives, is made durable, and is answered.
constexpr Duration kDeliveryTime = Duration::milliseconds(5);

NodeId end_of(const ScriptCluster& stage, const std::string& word) {
  return word == "*" ? NodeId{0} : node_of(stage, word);
}

// Parses words such as "n1 -> n3 write learned".  Without words, the route matches all messages.
Route route_of(const ScriptCluster& stage, const Command& command) {
  const std::vector<std::string>& words = command.words();
  Route route{NodeId{0}, NodeId{0}, {}};
  if (words.empty()) return route;
  if (words.size() < 3 || words[1] != "->") {
    throw ScriptError(fmt::format(
        "{} needs a link, and optionally kinds of messages: n1 -> n3 write", command.name()));
  }
  route.from = end_of(stage, words[0]);
  route.to = end_of(stage, words[2]);
  for (std::size_t i = 3; i < words.size(); ++i) {
    if (!is_kind(words[i])) {
      throw ScriptError(
          fmt::format("{} is not a kind of message: use some of {}", words[i], all_kinds()));
    }
    route.kinds.push_back(words[i]);
  }
  return route;
}

Route link_of(const ScriptCluster& stage, const Command& command) {
  if (command.words().empty()) {
    throw ScriptError(fmt::format("{} needs a link: n1 -> n3, or n1 -> *", command.name()));
  }
  return route_of(stage, command);
}

}  // namespace

// Messages sent on the link from now on are held until `release`.  If kinds are named, only those
// are held.  `*` stands for every member.  If several rules match, the newest one applies.
// Example: hold n1 -> n3 write learned
void run_hold(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  stage.mail().hold(link_of(stage, command));
}

// Messages sent on the link from now on are lost, until `heal`.
// Example: drop n1 -> * chosen
void run_drop(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  stage.mail().drop(link_of(stage, command));
}

// Messages sent on the link from now on are delivered in spite of earlier `hold` and `drop` rules,
// until `release` or `heal`.
// Example: pass n1 -> n3 written
void run_pass(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  stage.mail().pass(link_of(stage, command));
}

// All messages from and to the member are lost, until `heal`.
// Example: isolate n1
void run_isolate(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  for (const NodeId node : nodes_of(stage, command)) {
    stage.mail().drop({node, NodeId{0}, {}});
    stage.mail().drop({NodeId{0}, node, {}});
  }
}

// Ends every hold, and delivers the held messages.  If a link or kinds are named, only the matching
// messages are delivered.
// Example: release n1 -> n3 write count=1
void run_release(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({"count"});
  const Route route = route_of(stage, command);
  const std::size_t count =
      command.number("count").value_or(std::numeric_limits<std::size_t>::max());
  if (stage.mail().release(route, count) == 0) throw ScriptError("release: no message is held");
  stage.run(kDeliveryTime);
}

// Ends every hold, and drops the held messages.
// Example: discard
void run_discard(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  if (stage.mail().discard() == 0) throw ScriptError("discard: no message is held");
}

// Ends every drop and isolation.
// Example: heal
void run_heal(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  stage.mail().mend();
}

// The last message of each kind on the link arrives once more, however old it is.
// Example: duplicate n1 -> n3 write
void run_duplicate(ScriptContext& script_context, const Command& command) {
  ScriptCluster& stage = cluster_of(script_context);
  command.allow_options({});
  if (stage.mail().repeat(link_of(stage, command)) == 0) {
    throw ScriptError("duplicate: no such message was ever sent");
  }
  stage.run(kDeliveryTime);
}

}  // namespace holdfast::scenarios::script
