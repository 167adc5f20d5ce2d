#pragma once

// The main function of every simulator program: holdfast-sim, holdfast-run, holdfast-upgrades and
// users' programs.  These programs differ only in their subjects (the systems that they test) and
// in their table of commands.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/plan/subject.h"

namespace holdfast::tools {

// These two types are defined in flags.h and explain/replay.h.
struct CommandLine;
struct ReplayCommand;

// One row of the table of commands.
struct CommandInfo {
  // Executes a command whose flags have been parsed, and returns the exit code.
  using Action = std::function<int()>;

  std::string name;
  // Adds the subcommand to the command-line parser, and returns the function that executes it.
  // Null if this row is not a subcommand and only provides `replay_file`.
  std::function<Action(CommandLine&)> add = nullptr;
  // Lets the command `replay` handle an additional file format.  Normally `replay` reads plan
  // files, which store the settings, faults and operations of one run.  The function receives the
  // program's name, quoted for a shell.  It returns the exit code, or nullopt if it does not
  // recognise the file's format.  May be null.
  std::function<std::optional<int>(const ReplayCommand&, const std::string&)> replay_file = nullptr;
};

using CommandTable = std::vector<CommandInfo>;

// Builds the table row for one command.  `add` declares the command's flags, whose values are
// stored in a `Command` struct.  After parsing, `execute` is called with that struct.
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

// Returns a table with the commands `run`, `replay`, `shrink` and `list`, followed by `others`.
CommandTable basic_commands_and(CommandTable others);

// Returns placeholder rows for the remaining commands of holdfast-sim, for a program that is built
// without them.  Each placeholder only tells the user how to get holdfast-sim.
CommandTable missing_commands();

// Parses the command line, executes the command and returns its exit code.  Requires: there is at
// least one subject, and all subjects are of the same Subject::Kind (for example, all are users'
// state machines).
int simulator_main(int argc,
                   char** argv,
                   scenarios::Subjects subjects,
                   const CommandTable& commands);

}  // namespace holdfast::tools
