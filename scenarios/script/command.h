#pragma once

// Parses and runs one line of a test script (see driver.h).  A line consists of a command name,
// positional words, and options:
//
//   append n1 a b window=2        words: n1 a b; options: window=2

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/model/types.h"

#include "scenarios/script/stage.h"

namespace holdfast::scenarios::script {

// Thrown for an invalid command.  The message says what is wrong and what to write instead.
class ScriptError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

class Command {
 public:
  // Throws ScriptError if the line is empty or names an option twice.
  explicit Command(std::string_view line);

  const std::string& name() const { return name_; }

  // Returns the words after the command name, without the options.
  const std::vector<std::string>& words() const { return words_; }

  std::optional<std::string> option(const std::string& name) const;

  const std::map<std::string, std::string>& options() const { return options_; }

  // Throws ScriptError if the command has an option that is not in `names`.
  void allow_options(std::initializer_list<std::string_view> names) const;

  // These return the option's value, or nullopt if the option is absent.  They throw ScriptError if
  // the value is not a valid number or time.
  std::optional<std::uint64_t> number(const std::string& name) const;
  std::optional<Duration> time(const std::string& name) const;

  // Returns the value of a required numeric option.  Throws ScriptError if it is absent or invalid.
  std::uint64_t need_number(const std::string& name) const;

 private:
  std::string name_;
  std::vector<std::string> words_;
  std::map<std::string, std::string> options_;
};

// The state of a running script.  `stage` is null until the first `cluster` command, and each such
// command replaces it with a new simulated cluster.
struct ScriptContext {
  std::unique_ptr<ScriptCluster> stage;
  Trace::Shown shown = Trace::Shown::kNo;
  // The violations of correctness properties that were found in the clusters that this script
  // created before the current one.
  std::vector<std::string> violations;
};

// Returns the script's current cluster.  Throws ScriptError before the first `cluster` command.
ScriptCluster& cluster_of(ScriptContext& script_context);

// These parse a member's name, such as "n2", and throw ScriptError if there is no such member.
// live_node_of() also throws if the member is down.
NodeId node_of(const ScriptCluster& stage, std::string_view word);
NodeId live_node_of(ScriptCluster& stage, std::string_view word);

// Parses all words of the command as names of members.  Throws ScriptError if there is no word, or
// if one is not a member.
std::vector<NodeId> nodes_of(const ScriptCluster& stage, const Command& command);

// Describes one kind of command.
struct CommandInfo {
  std::string_view name;
  // An example of the command, as a line of a script.
  std::string_view example;
  void (*run)(ScriptContext&, const Command&);
};

// Returns all kinds of commands, grouped by topic.
std::span<const CommandInfo> commands();

// Runs one line of a script.  Throws ScriptError if the line is invalid.
void run_command(ScriptContext& script_context, std::string_view line);

}  // namespace holdfast::scenarios::script
