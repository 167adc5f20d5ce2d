#pragma once

// The main function of every simulator program: holdfast-sim, holdfast-run, holdfast-upgrades and
// users' programs.  They differ only in their subjects and in their table of commands.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/plan/subject.h"

namespace holdfast::tools {

// Defined in flags.h and explain/replay.h.
struct CommandLine;
struct ReplayCommand;

// One row of the table of commands.
struct CommandInfo {
  // Executes a command whose flags have been parsed, and returns the exit code.
  using Action = std::function<int()>;

  std::string name;
  // Adds the subcommand to the parser.  Null: the row only serves `replay_file`.
  std::function<Action(CommandLine&)> add = nullptr;
  // Lets `replay` play a format other than plan files.  It gets the program's name for the shell,
  // and returns the exit code, or no value if the file has another format.  May be null.
  std::function<std::optional<int>(const ReplayCommand&, const std::string&)> replay_file = nullptr;
};

using CommandTable = std::vector<CommandInfo>;

// Makes the row of a command whose flags `add` stores in a `Command`, which `execute` then gets.
template <typename Command>
CommandInfo command_row(std::string name,
                        void (*add)(CommandLine&, Command&),
                        int (*execute)(const Command&)) {
  return {std::move(name), [add, execute](CommandLine& line) -> CommandInfo::Action {
            const auto command = std::make_shared<Command>();
            add(line, *command);
            return [command, execute] { return execute(*command); };
          }};
}

// Returns a table with run, replay, shrink and list, followed by `others`.
CommandTable basic_commands_and(CommandTable others);

// Returns rows for the other commands of holdfast-sim, each of which only says how to get that
// program.
CommandTable missing_commands();

// Parses the command line, executes the command and returns its exit code.  Requires: there is at
// least one subject, and all subjects are of one kind.
int simulator_main(int argc,
                   char** argv,
                   scenarios::Subjects subjects,
                   const CommandTable& commands);

}  // namespace holdfast::tools
