#include "tools/holdfast-sim/cli.h"

#include <cstdio>
#include <map>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "real/program/build.h"
#include "real/program/command_groups.h"
#include "real/program/decimal.h"
#include "real/program/files.h"
#include "real/program/interrupt.h"
#include "real/program/manual.h"
#include "sim/plan/text.h"

#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/cli_replay.h"
#include "tools/holdfast-sim/cli_run.h"
#include "tools/holdfast-sim/flags.h"
#include "tools/holdfast-sim/list.h"

namespace holdfast::tools {
namespace {

using SubjectKind = scenarios::Subject::Kind;

constexpr const char* kUseFullProgram =
    "use build/release/bin/holdfast-sim with the same arguments, which ./dev builds at its first "
    "call";

// A program that tests a user's protocol shows these examples of the main commands in its --help.
constexpr const char* kProtocolUsage = R"(examples:
  {0} run [--seed FIRST] [--seeds COUNT] [--with SWITCH] [--out FOLDER] [--html FILE]
  {0} explore [--states MOST] [--with SWITCH] [--out FOLDER] [--html FILE]
  {0} replay SEED|FILE [--trace] [--html FILE]

{1})";

std::vector<CommandGroup> command_groups() {
  return {{"Find failures", {"run", "explore", "exec", "list", "describe"}},
          {"Understand a failure", {"replay", "shrink", "diff", "export"}},
          {"Run very many seeds", {"soak", "sweep", "merge"}},
          {"Examine real members", {"flight", "judge"}},
          {"Develop holdfast itself", {"script", "calibrate"}}};
}

struct ListCommand {
  scenarios::Subjects subjects;
  bool json = false;
  bool names = false;
  bool is_brief = false;
};

void add_list(CommandLine& line, ListCommand& command) {
  CLI::App& list = *line.app.add_subcommand(
      "list", "list the scenarios, properties, guarantees, faults, coverage points and settings");
  command.subjects = line.subjects;
  CLI::Option* json = list.add_flag("--json", command.json, "print JSON");
  list.add_flag("--names", command.names, "the names of the scenarios only")->excludes(json);
  list.add_flag("--brief", command.is_brief, "only the scenarios, with their summaries");
}

int list_command(const ListCommand& command) {
  const auto text = command.is_brief ? scenarios_text : list_text;
  const auto list = command.names ? list_names : command.json ? list_json : text;
  fmt::print("{}", list(command.subjects));
  return kExitPassed;
}

// Defines the command `replay`.  It first offers its file to the commands in `others`, which may
// have file formats of their own, and otherwise replays the file as the plan of a simulated run.
CommandInfo replay_row(const CommandTable& others) {
  return {"replay", [others](CommandLine& line) -> CommandInfo::Action {
            const auto command = std::make_shared<ReplayCommand>();
            add_replay(line, *command);
            return [command, others, program = line.program] {
              for (const CommandInfo& other : others) {
                if (!other.replay_file) continue;
                if (const auto code = other.replay_file(*command, program)) return *code;
              }
              return replay_command(*command);
            };
          }};
}

// Returns a placeholder for a command that this program lacks.  The placeholder is hidden from
// --help, and accepts any arguments.
CommandInfo missing_row(const std::string& name) {
  return {name, [name](CommandLine& line) -> CommandInfo::Action {
            line.app.add_subcommand(name)->group("")->prefix_command()->set_help_flag();
            return [name] {
              return complain(
                  name, fmt::format("this small program lacks that command; {}", kUseFullProgram));
            };
          }};
}

std::optional<int> refuse_other_formats(const ReplayCommand& command, const std::string&) {
  if (sim::parse_unsigned(command.what)) return std::nullopt;
  const auto text = read_text(command.what, kPlanBytesMax);
  if (!text || text->find("holdfast-plan") != std::string::npos) return std::nullopt;
  return complain("replay",
                  fmt::format("{} is not a plan file. If it is a schedule or a recording, {}",
                              command.what,
                              kUseFullProgram));
}

const char* purpose_of(SubjectKind kind) {
  switch (kind) {
    case SubjectKind::kLog:
      return "a replicated log in a simulated world";
    case SubjectKind::kEarlierRelease:
      return "tests the log beside its earlier releases, under faults";
    case SubjectKind::kStateMachine:
      return "tests a state machine on a replicated log, under faults";
    case SubjectKind::kProtocol:
      return "tests a protocol in a simulated world, under faults";
    case SubjectKind::kProgram:
      return "tests POSIX code on simulated machines, under faults";
  }
  HOLDFAST_UNREACHABLE("kind of subject");
}

// Parses the command line, and returns the name of the subcommand.  Throws a CLI::ParseError if the
// command line is wrong, or asks for help.
std::string parse_command_name(CommandLine& line, int argc, char** argv) {
  line.app.parse(argc, argv);
  if (line.app.get_subcommands().empty()) {
    std::string names;
    const auto is_shown = [](CLI::App* command) { return !command->get_group().empty(); };
    for (const CLI::App* const command : line.app.get_subcommands(is_shown))
      names += (names.empty() ? "" : ", ") + command->get_name();
    throw CLI::ValidationError("no command", "use one of " + names);
  }
  for (const auto& check : line.later)
    check();
  return line.app.get_subcommands().front()->get_name();
}

}  // namespace

CommandTable basic_commands_and(CommandTable others) {
  others.insert(others.begin(),
                {command_row("run", add_run, run_command),
                 replay_row(others),
                 command_row("shrink", add_shrink, shrink_command),
                 command_row("list", add_list, list_command)});
  return others;
}

CommandTable missing_commands() {
  CommandTable table{{.replay_file = refuse_other_formats}};
  for (const char* name : {"describe",
                           "diff",
                           "export",
                           "soak",
                           "sweep",
                           "merge",
                           "explore",
                           "exec",
                           "calibrate",
                           "script",
                           "flight",
                           "judge"})
    table.push_back(missing_row(name));
  return table;
}

int simulator_main(int argc,
                   char** argv,
                   scenarios::Subjects subjects,
                   const CommandTable& commands) {
  open_standard_files();
  const std::string name = simulator_name();
  const scenarios::Subject& first = *subjects.front();
  CLI::App app(fmt::format("{}: {}", name, purpose_of(first.kind())), simulator_command());
  app.set_version_flag("--version", version_line(name, first.code_digest()));
  app.require_subcommand(0, 1);
  CommandLine line{
      .app = app, .subjects = subjects, .program = simulator_command(argc > 0 ? argv[0] : name)};
  app.footer(kExitCodes);
  std::map<std::string, CommandInfo::Action> actions;
  for (const CommandInfo& command : commands)
    if (command.add) actions[command.name] = command.add(line);
  if (first.kind() == SubjectKind::kProtocol)
    app.footer(fmt::format(kProtocolUsage, name, kExitCodes));
  make_integers_decimal(app);
  group_commands(app, command_groups());
  add_manual(app,
             {.section = 1,
              .description =
                  "Tests a replicated log with a deterministic simulator and a model checker, and "
                  "shows the flight records, traces and recordings that real members wrote.",
              .see_also = "holdfastd(8), /usr/share/doc/holdfast/test/simulator.md"});
  std::string chosen;
  try {
    chosen = parse_command_name(line, argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);
    const auto used = app.get_subcommands();
    print_error("{0}: {1}\nRun {2}{3} --help for usage.\n",
                name,
                error.what(),
                simulator_command(),
                used.empty() ? "" : " " + used.front()->get_name());
    return kExitUsage;
  }
  note_interrupts();
  const int code = actions.at(chosen)();
  // A failure to print causes only a warning, so that the exit code still gives the runs' result.
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
    print_error("warning: the report is incomplete, because standard output cannot be written\n");
  return code;
}

}  // namespace holdfast::tools
