#include "tools/holdfast-sim/commands.h"

#include "real/record/recording_file.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/cli_explore.h"
#include "tools/holdfast-sim/cli_farm.h"
#include "tools/holdfast-sim/explain/diff.h"
#include "tools/holdfast-sim/explain/export.h"
#include "tools/holdfast-sim/explain/replay.h"
#include "tools/holdfast-sim/flags.h"
#include "tools/holdfast-sim/recorded/real_replay.h"
#include "tools/holdfast-sim/recorded/real_trace.h"
#include "tools/holdfast-sim/recorded/script.h"

namespace holdfast::tools {
namespace {

// The command `describe` prints the plan that a seed generates, without playing it.
struct DescribeCommand {
  Choice choice;
  std::uint64_t seed = 1;
};

void add_diff(CommandLine& line, DiffCommand& command) {
  CLI::App& diff =
      *line.app.add_subcommand("diff", "show the first event in which two runs differ");
  diff.footer("exit codes: 0 the runs are the same, 1 they differ, 2 bad usage");
  diff.add_option("A", command.first, "a seed, or a plan file")->required();
  diff.add_option("B", command.second, "another")->required();
  add_scenario(diff, "--scenario", command.choice, line);
  add_profile(diff, command.choice);
  add_settings(diff, command.choice);
  add_jobs(diff, command.jobs);
  diff.add_flag("--ignore-times",
                command.ignore_times,
                "treat events that differ only in their time as equal");
}

void add_export(CommandLine& line, ExportCommand& command) {
  CLI::App& out = *line.app.add_subcommand("export", "turn a plan file into a regression test");
  command.subjects = line.subjects;
  if (line.subjects.front()->has_user_code()) command.folder = "regress";
  out.add_option("FILE", command.file, "a plan file, preferably a shrunk one")->required();
  out.add_option("--name",
                 command.name,
                 "the name of the test, such as lost_vote (default: the violated property)")
      ->type_name("NAME");
  out.add_option("--folder", command.folder, "the folder of the regression tests' plan files")
      ->type_name("DIR")
      ->capture_default_str();
}

void add_script(CommandLine& line, ScriptCommand& command) {
  CLI::App& script =
      *line.app.add_subcommand("script",
                               "run scripts and compare their output with the golden traces "
                               "(docs/internals/simulation.md)");
  script.footer(
      "exit codes: 0 every trace matches its file, 2 a file cannot be read or understood,\n"
      "12 a trace differs, or a judge found a violation");
  script.add_option("FILE", command.files, "golden traces")->required();
  script.add_flag_callback(
      "--rewrite",
      [&command] { command.what = ScriptCommand::Do::kRewrite; },
      "rewrite the files with the actual output");
}

void add_describe(CommandLine& line, DescribeCommand& command) {
  CLI::App& describe = *line.app.add_subcommand(
      "describe", "show the settings, faults and operations of a seed, without running it");
  add_scenario(describe, "SCENARIO", command.choice, line);
  add(
      describe,
      "--seed",
      [&command](const auto& flag, const auto& text) { command.seed = seed_of(flag, text); },
      "default 1")
      ->type_name("S");
  add_profile(describe, command.choice);
  add_settings(describe, command.choice);
}

void add_flight(CommandLine& line, FlightCommand& command) {
  CLI::App& flight = *line.app.add_subcommand(
      "flight", "print the last events that one holdfastd process recorded");
  flight.footer("exit codes: 0 printed, 2 the file cannot be read");
  flight
      .add_option("FILE",
                  command.file,
                  "a flight record (flight or flight.crashed/first), or a file that holdfastd "
                  "--trace wrote")
      ->required();
  flight.add_option("--last", command.last, "how many events to print; 0: all")
      ->capture_default_str();
}

void add_judge(CommandLine& line, JudgeCommand& command) {
  CLI::App& judge = *line.app.add_subcommand(
      "judge", "judge the behaviour of a real cluster from files that holdfastd --trace wrote");
  judge.footer(
      "exit codes: 0 no violation, 2 a file cannot be read, 10 to 12 as for run, 14 an input is\n"
      "missing, so that judges are off");
  judge.add_option("TRACE", command.traces, "trace files, one for each boot of a member")
      ->required();
  judge.add_option("--notes",
                   command.notes,
                   "a file with the results that clients saw and the faults injected into members "
                   "(docs/internals/simulation.md)");
  judge.add_option("--members", command.members, "number of members")
      ->check(CLI::Range(1, 63))
      ->capture_default_str();
  judge
      .add_option("--without",
                  command.without,
                  "judge without these inputs, and so without the judges that need them: `clients` "
                  "for the notes, or a member's id for its trace")
      ->type_name("WHAT,...")
      ->delimiter(',')
      ->allow_extra_args(false);
  judge.add_flag("--json", command.json, "print JSON");
}

int describe_command(const DescribeCommand& command) {
  const auto plan = plan_of(command.choice, command.seed);
  if (!plan) return complain("describe", plan.error());
  print_text("{}", describe_plan(*plan));
  return kExitPassed;
}

void add_calibration(CommandLine& line, CalibrateCommand& command) {
  add_calibrate(line.app, command);
}

std::optional<int> replay_recording(const ReplayCommand& command, const std::string&) {
  if (!real::is_recording(command.what)) return std::nullopt;
  return replay_recording_command(command);
}

int replay_explored(const Explorables& explorables,
                    const ReplayCommand& command,
                    const std::string& program) {
  if (command.until || command.break_at || !command.perfetto.empty() ||
      !command.save_events.empty() || !command.compare_events.empty() ||
      !command.save_files.empty() || command.verbosity == Verbosity::kQuiet) {
    return complain("replay",
                    command.what +
                        " is a schedule of the model checker, which is shown whole; the only flags "
                        "that it supports are --html FILE and --trace");
  }
  return replay_schedule_file(explorables,
                              {.program = program,
                               .path = command.what,
                               .html = command.html,
                               .trace = command.verbosity == Verbosity::kTrace});
}

CommandInfo explore_row(const Explorables& explorables) {
  if (explorables.empty()) return {};
  return {
      "explore",
      [explorables](CommandLine& line) { return add_explore(line.app, explorables, line.program); },
      [explorables](const ReplayCommand& command,
                    const std::string& program) -> std::optional<int> {
        if (!is_schedule(command.what)) return std::nullopt;
        return replay_explored(explorables, command, program);
      }};
}

}  // namespace

CommandTable subject_commands(const Explorables& explorables) {
  return basic_commands_and({command_row("describe", add_describe, describe_command),
                             command_row("diff", add_diff, diff_command),
                             command_row("export", add_export, export_command),
                             command_row("soak", add_soak, soak_command),
                             command_row("sweep", add_sweep, sweep_command),
                             command_row("merge", add_merge, merge_command),
                             {.replay_file = replay_recording},
                             explore_row(explorables)});
}

CommandTable log_commands(const Explorables& explorables) {
  CommandTable table = subject_commands(explorables);
  table.insert(table.end(),
               {command_row("calibrate", add_calibration, calibrate_command),
                command_row("script", add_script, script_command),
                command_row("flight", add_flight, flight_command),
                command_row("judge", add_judge, judge_command)});
  return table;
}

}  // namespace holdfast::tools
