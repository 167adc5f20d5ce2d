#include "scenarios/script/command.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/plan/text.h"

namespace holdfast::scenarios::script {

Command::Command(std::string_view line) {
  std::istringstream words{std::string(line)};
  if (!(words >> name_)) throw ScriptError("an empty line where a command should be");
  for (std::string word; words >> word;) {
    const std::size_t equals = word.find('=');
    if (equals == std::string::npos || equals == 0) {
      words_.push_back(std::move(word));
      continue;
    }
    const std::string option = word.substr(0, equals);
    if (!options_.emplace(option, word.substr(equals + 1)).second) {
      throw ScriptError(fmt::format("{}: the option {} comes twice", name_, option));
    }
  }
}

std::optional<std::string> Command::option(const std::string& name) const {
  const auto found = options_.find(name);
  if (found == options_.end()) return std::nullopt;
  return found->second;
}

void Command::allow_options(std::initializer_list<std::string_view> names) const {
  for (const auto& [name, value] : options_) {
    if (std::find(names.begin(), names.end(), name) != names.end()) continue;
    throw ScriptError(
        names.size() == 0
            ? fmt::format("{} takes no options: leave out {}={}", name_, name, value)
            : fmt::format("{} knows no option {}: use {}", name_, name, fmt::join(names, ", ")));
  }
}

std::optional<std::uint64_t> Command::number(const std::string& name) const {
  const auto text = option(name);
  if (!text) return std::nullopt;
  const auto value = sim::parse_unsigned(*text);
  if (!value) throw ScriptError(fmt::format("{}: {}={} is not a number", name_, name, *text));
  return value;
}

std::optional<Duration> Command::time(const std::string& name) const {
  const auto text = option(name);
  if (!text) return std::nullopt;
  const auto value = sim::parse_duration(*text);
  if (!value || *value < Duration()) {
    throw ScriptError(fmt::format("{}: {}={} is not a time: write 5ms or 2s", name_, name, *text));
  }
  return value;
}

std::uint64_t Command::need_number(const std::string& name) const {
  const auto value = number(name);
  if (!value) throw ScriptError(fmt::format("{} needs {}=NUMBER", name_, name));
  return *value;
}

ScriptCluster& cluster_of(ScriptContext& script_context) {
  if (script_context.stage == nullptr) {
    throw ScriptError("there is no cluster yet: start with a line such as `cluster nodes=3`");
  }
  return *script_context.stage;
}

NodeId node_of(const ScriptCluster& stage, std::string_view word) {
  const auto number =
      word.starts_with('n') ? sim::parse_integer(word.substr(1)) : std::optional<std::int64_t>();
  if (number && *number >= 1 && *number <= stage.nodes()) {
    return NodeId{static_cast<std::uint8_t>(*number)};
  }
  throw ScriptError(fmt::format("{} is not a member: use n1 to n{}", word, stage.nodes()));
}

NodeId live_node_of(ScriptCluster& stage, std::string_view word) {
  const NodeId node = node_of(stage, word);
  if (stage.cluster().node(node) == nullptr || !stage.cluster().node(node)->is_ready()) {
    throw ScriptError(fmt::format("{} is down: restart it first", word));
  }
  return node;
}

std::vector<NodeId> nodes_of(const ScriptCluster& stage, const Command& command) {
  std::vector<NodeId> nodes;
  for (const std::string& word : command.words())
    nodes.push_back(node_of(stage, word));
  if (nodes.empty())
    throw ScriptError(fmt::format("{} needs a member, such as n1", command.name()));
  return nodes;
}

void run_command(ScriptContext& script_context, std::string_view line) {
  const Command command(line);
  for (const CommandInfo& each : commands()) {
    if (each.name != command.name()) continue;
    each.run(script_context, command);
    return;
  }
  std::string names;
  for (const CommandInfo& each : commands())
    names += (names.empty() ? "" : ", ") + std::string(each.name);
  throw ScriptError(fmt::format("unknown command {}: use one of {}", command.name(), names));
}

}  // namespace holdfast::scenarios::script
