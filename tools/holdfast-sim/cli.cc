#include "tools/holdfast-sim/cli.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "sim/plan/text.h"

#include "scenarios/cluster/guest.h"
#include "tools/common/build.h"
#include "tools/common/decimal.h"
#include "tools/common/manual.h"
#include "tools/common/own_program.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/cli_explore.h"
#include "tools/holdfast-sim/cli_farm.h"
#include "tools/holdfast-sim/flags.h"

namespace holdfast::tools {
namespace {

CLI::Option* add_event(CLI::App& app,
                       const std::string& name,
                       const std::function<void(std::uint64_t)>& take,
                       const std::string& help) {
  return add(
             app,
             name,
             [take](const auto& flag, const auto& text) {
               const auto event = sim::parse_unsigned(text);
               if (!event)
                 refuse(flag, text, "is not an event; use the number after # in the trace");
               take(*event);
             },
             help)
      ->type_name("EVENT");
}

// They exclude what also looks at all events of the world: one does at a time.
void add_picture(CLI::App& replay, ReplayCommand& command, Later& later) {
  std::vector<CLI::Option*> drawings{
      replay.add_option("--html", command.html, "draw the run as a page for a browser")
          ->type_name("FILE"),
      replay.add_option("--perfetto", command.perfetto, "draw the run for ui.perfetto.dev")
          ->type_name("FILE")};
  for (CLI::Option* drawing : drawings)
    for (const char* other : {"--save-events", "--compare-events", "--break-at"})
      drawing->excludes(other);
  add_event(
      replay,
      "--from",
      [&command](std::uint64_t event) { command.window.from = event; },
      "the picture begins with this event");
  add_event(
      replay,
      "--to",
      [&command](std::uint64_t event) { command.window.to = event; },
      "the picture ends with this event; the run goes on");
  later.push_back([&command] {
    const PictureWindow& window = command.window;
    if (!command.draws() && (window.from > 0 || window.to)) {
      throw CLI::ValidationError("--from, --to", "need --html or --perfetto");
    }
    if (window.to && *window.to < window.from) {
      refuse("--to", std::to_string(*window.to), "is before --from; use a later event");
    }
  });
}

void add_trace_filter(CLI::App& replay, TraceFilter& filter, CLI::Option* trace) {
  add(
      replay,
      "--node",
      [&filter](const auto& flag, const auto& text) {
        const auto node = sim::parse_unsigned(text);
        if (!node || *node == 0 || *node > 255) refuse(flag, text, "is not a node; use 1, 2, ...");
        filter.node = NodeId{static_cast<std::uint8_t>(*node)};
      },
      "limit the trace to this node, and frames to and from it")
      ->type_name("N")
      ->needs(trace);
  add(
      replay,
      "--position",
      [&filter](const auto& flag, const auto& text) {
        const auto position = sim::parse_unsigned(text);
        if (!position) refuse(flag, text, "is not a position; use a number as in the trace");
        filter.position = Position{*position};
      },
      "limit the trace to this position; crashes, restarts and faults are always shown")
      ->type_name("P")
      ->needs(trace);
  add(
      replay,
      "--ballot",
      [&filter](const auto& flag, const auto& text) {
        filter.ballot = parse_ballot(text);
        if (!filter.ballot) refuse(flag, text, "is not a ballot; use 3.0.1 as in the trace");
      },
      "limit the trace to this ballot")
      ->type_name("B")
      ->needs(trace);
  replay
      .add_flag_callback(
          "--no-frames", [&filter] { filter.frames = false; }, "omit frames from the trace")
      ->needs(trace);
}

void add_replay(CLI::App& app, ReplayCommand& command, Later& later) {
  CLI::App& replay = *app.add_subcommand("replay", "play one run again");
  replay.footer(kExitCodes);
  replay
      .add_option("SEED|FILE",
                  command.what,
                  "a seed, a decision file of a failed run, or a file that holdfastd --record or "
                  "explore --save wrote")
      ->required();
  add_scenario(replay, "--scenario", command.choice, later);
  add_profile(replay, command.choice);
  add_settings(replay, command.choice);
  CLI::Option* trace = replay.add_flag_callback(
      "--trace",
      [&command] { command.verbosity = Verbosity::kTrace; },
      "one line for every event, frame and fault");
  add_trace_filter(replay, command.filter, trace);
  replay
      .add_flag_callback(
          "--quiet", [&command] { command.verbosity = Verbosity::kQuiet; }, "the fingerprint only")
      ->excludes(trace);
  add_event(
      replay,
      "--until",
      [&command](std::uint64_t event) { command.until = event; },
      "stop after this event (its number in the trace and in failures) and show every node");
  CLI::Option* stop = add_event(
      replay,
      "--break-at",
      [&command](std::uint64_t event) { command.break_at = event; },
      "stop in gdb where a node records this event, and show where every fiber waits");
  for (const char* other : {"--until", "--quiet"})
    stop->excludes(other);
  CLI::Option* save =
      replay
          .add_option(
              "--save-events", command.save_events, "write all events of the world to this file")
          ->type_name("FILE");
  replay
      .add_option("--compare-events",
                  command.compare_events,
                  "compare with events saved by another run or build; exit 13 if they differ")
      ->type_name("FILE")
      ->excludes(save);
  add_picture(replay, command, later);
}

void add_shrink(CLI::App& app, ShrinkCommand& command, Later& later) {
  CLI::App& shrink =
      *app.add_subcommand("shrink", "reduce a failing run to the smallest one that still fails");
  shrink.footer(kExitCodes);
  shrink.add_option("SEED|FILE", command.what, "a seed, or a decision file of a failed run")
      ->required();
  add_scenario(shrink, "--scenario", command.choice, later);
  add_profile(shrink, command.choice);
  add_settings(shrink, command.choice);
  add_jobs(shrink, command.options.jobs);
  add(
      shrink,
      "--budget",
      [&command](const auto& flag, const auto& text) {
        command.options.budget = duration_of(flag, text);
      },
      "real time after which the smallest run found so far is the result (default: none)")
      ->type_name("T");
  shrink.add_flag_callback(
      "--no-explain",
      [&command] { command.options.explain.reset(); },
      "skip the analysis of what the failure needs and when it was decided");
  shrink
      .add_option("--out",
                  command.out,
                  "where to write the small run (default: NAME.small.plan beside NAME.plan)")
      ->type_name("FILE");
}

void add_diff(CLI::App& app, DiffCommand& command, Later& later) {
  CLI::App& diff = *app.add_subcommand("diff", "name the first event in which two runs differ");
  diff.footer("exit codes: 0 the runs are the same, 1 they differ, 2 bad usage");
  diff.add_option("A", command.first, "a seed, or a decision file")->required();
  diff.add_option("B", command.second, "another")->required();
  add_scenario(diff, "--scenario", command.choice, later);
  add_profile(diff, command.choice);
  add_settings(diff, command.choice);
  add_jobs(diff, command.jobs);
  diff.add_flag("--ignore-times",
                command.ignore_times,
                "events that differ in nothing but their time are the same");
}

void add_export(CLI::App& app, ExportCommand& command) {
  CLI::App& out =
      *app.add_subcommand("export", "make a decision file a regression test that is always run");
  out.add_option("FILE", command.file, "a decision file, best a small one")->required();
  out.add_option("--name", command.name, "its name, such as lost_vote (default: the property)")
      ->type_name("NAME");
  out.add_option("--folder", command.folder, "where tests look for such files")
      ->type_name("DIR")
      ->capture_default_str();
}

void add_script(CLI::App& app, ScriptCommand& command) {
  CLI::App& script = *app.add_subcommand(
      "script", "compare golden traces with what happens (docs/test/simulator.md)");
  script.footer(
      "exit codes: 0 every trace matches its file, 2 a file cannot be read or understood,\n"
      "12 a trace differs, or a judge found a violation");
  script.add_option("FILE", command.files, "golden traces")->required();
  script.add_flag_callback(
      "--rewrite",
      [&command] { command.what = ScriptCommand::Do::kRewrite; },
      "update the files with what happens");
}

void add_list(CLI::App& app, ListCommand& command) {
  CLI::App& list =
      *app.add_subcommand("list", "scenarios, properties, faults, points and settings");
  list.add_flag("--json", command.json, "for programs");
}

void add_describe(CLI::App& app, DescribeCommand& command, Later& later) {
  CLI::App& describe = *app.add_subcommand("describe", "what a seed draws, without playing it");
  add_scenario(describe, "SCENARIO", command.choice, later);
  add(
      describe,
      "--seed",
      [&command](const auto& flag, const auto& text) { command.seed = seed_of(flag, text); },
      "default 1")
      ->type_name("S");
  add_profile(describe, command.choice);
  add_settings(describe, command.choice);
}

// All commands, filled in by parsing.
// Of what real members wrote.
void add_traces(CLI::App& app, FlightCommand& flight_command, JudgeCommand& judge_command) {
  CLI::App& flight =
      *app.add_subcommand("flight", "print the last events that holdfastd wrote of a life");
  flight.footer("exit codes: 0 printed, 2 the file cannot be read");
  flight
      .add_option(
          "FILE", flight_command.file, "flight, flight.crashed/first, or what --trace named")
      ->required();
  flight.add_option("--last", flight_command.last, "how many events to print; 0: all")
      ->capture_default_str();

  CLI::App& judge = *app.add_subcommand(
      "judge", "judge the behaviour of a real cluster from files that holdfastd --trace wrote");
  judge.footer("exit codes: 0 no violation, 2 a file cannot be read, 10 to 12 as for run");
  judge.add_option("TRACE", judge_command.traces, "of one life each")->required();
  judge.add_option("--notes",
                   judge_command.notes,
                   "what clients saw and what was done to members (docs/test/simulator.md)");
  judge.add_option("--members", judge_command.members, "number of members")
      ->check(CLI::Range(1, 63))
      ->capture_default_str();
  judge.add_flag("--json", judge_command.json, "for programs");
}

struct Commands {
  RunCommand run;
  ReplayCommand replay;
  ShrinkCommand shrink;
  ExportCommand exported;
  DiffCommand diff;
  ScriptCommand script;
  SoakCommand soak;
  SweepCommand sweep;
  MergeCommand merge;
  CalibrateCommand calibrate;
  ExploreCommand explore;
  FlightCommand flight;
  JudgeCommand judge;
  ListCommand list;
  DescribeCommand describe;
  Later later;
};

Command chosen(const CLI::App& app, Commands& commands) {
  if (app.get_subcommands().empty()) {
    throw CLI::ValidationError(
        "no command",
        scenarios::plays_guests()
            ? "use run, replay, shrink, export, diff, soak, sweep, merge, explore, list or describe"
            : "use run, replay, shrink, export, diff, script, soak, sweep, merge, "
              "calibrate, explore, flight, judge, list or describe");
  }
  for (const auto& check : commands.later)
    check();
  const std::string name = app.get_subcommands().front()->get_name();
  if (name == "run") return commands.run;
  if (name == "replay") return commands.replay;
  if (name == "shrink") return commands.shrink;
  if (name == "export") return commands.exported;
  if (name == "diff") return commands.diff;
  if (name == "script") return commands.script;
  if (name == "soak") return commands.soak;
  if (name == "sweep") return commands.sweep;
  if (name == "merge") return commands.merge;
  if (name == "calibrate") return commands.calibrate;
  if (name == "explore") return commands.explore;
  if (name == "flight") return commands.flight;
  if (name == "judge") return commands.judge;
  if (name == "list") return commands.list;
  return commands.describe;
}

// A user's program: the first failure is made small at once, and what concerns only our log is left
// out.  Its `explore` and `list --names` never come here (own/program.cc).
void fit_to_guests(CLI::App& app, Commands& commands) {
  app.description(simulator_name() + ": tests a state machine on a replicated log, under faults");
  for (const char* ours : {"script", "calibrate", "explore", "flight", "judge"})
    app.remove_subcommand(app.get_subcommand(ours));
  app.add_subcommand("explore", "search every schedule of a small configuration");
  app.get_subcommand("list")->add_flag("--names")->description("the names of the simulations only");
  commands.run.shrink = ShrinkWish::kYes;
  commands.run.shrink_budget = Duration::seconds(40);
  commands.run.campaign.failures_max = 1;
}

}  // namespace

Command parse_command_line(int argc, char** argv) {
  CLI::App app("holdfast-sim: a replicated log in a simulated world", simulator_name());
  app.set_version_flag("--version", version_line(simulator_name()));
  app.require_subcommand(0, 1);
  app.footer(kExitCodes);
  Commands commands;
  const std::string program = shell_word(argv[0]);
  commands.run.campaign.program = program;
  commands.soak.campaign.program = program;
  commands.shrink.program = program;
  commands.sweep.campaign.program = program;
  commands.merge.program = program;
  if (scenarios::plays_guests()) commands.exported.folder = "regress";
  add_run(app, commands.run, commands.later);
  add_replay(app, commands.replay, commands.later);
  add_shrink(app, commands.shrink, commands.later);
  add_export(app, commands.exported);
  add_diff(app, commands.diff, commands.later);
  add_script(app, commands.script);
  add_soak(app, commands.soak, commands.later);
  add_sweep(app, commands.sweep, commands.later);
  add_merge(app, commands.merge);
  add_explore(app, commands.explore);
  add_calibrate(app, commands.calibrate);
  add_traces(app, commands.flight, commands.judge);
  add_list(app, commands.list);
  add_describe(app, commands.describe, commands.later);
  if (scenarios::plays_guests()) fit_to_guests(app, commands);
  make_integers_decimal(app);
  add_manual(
      app,
      {.section = 1,
       .description = "Plays, explores and judges a replicated log in a simulated world, and shows "
                      "the flight records, traces and recordings that real members wrote.",
       .see_also = "holdfastd(8), /usr/share/doc/holdfast/test/simulator.md"});
  try {
    app.parse(argc, argv);
    return chosen(app, commands);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return Finished{app.exit(error)};
    const auto used = app.get_subcommands();
    print_error("{0}: {1}\nRun {0}{2} --help for usage.\n",
                simulator_name(),
                error.what(),
                used.empty() ? "" : " " + used.front()->get_name());
    return Finished{kExitUsage};
  }
}

}  // namespace holdfast::tools
