#include "tools/holdfast-sim/cli_replay.h"

#include "sim/plan/text.h"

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

// Adds the flags that draw a run.  A run has only one receiver for the simulator's events, so these
// flags exclude the other flags that observe the run event by event.
void add_picture(CLI::App& replay, ReplayCommand& command, CommandLine& line) {
  std::vector<CLI::Option*> drawings{
      replay.add_option("--html", command.html, "write the run as an HTML page to this file")
          ->type_name("FILE"),
      replay
          .add_option("--perfetto",
                      command.perfetto,
                      "write the run to this file as a trace for ui.perfetto.dev")
          ->type_name("FILE")};
  for (CLI::Option* drawing : drawings)
    for (const char* other : {"--save-events", "--compare-events", "--break-at"})
      drawing->excludes(other);
  add_event(
      replay,
      "--from",
      [&command](std::uint64_t event) { command.window.from = event; },
      "the first event that --html and --perfetto show");
  add_event(
      replay,
      "--to",
      [&command](std::uint64_t event) { command.window.to = event; },
      "the last event that --html and --perfetto show; the run itself continues");
  line.later.push_back([&command] {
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

}  // namespace

void add_replay(CommandLine& line, ReplayCommand& command) {
  CLI::App& replay = *line.app.add_subcommand("replay", "repeat one run exactly");
  replay.footer(kExitCodes);
  replay
      .add_option("SEED|FILE",
                  command.what,
                  "a seed, the plan file of a failed run, or a file that holdfastd --record or "
                  "explore --save wrote")
      ->required();
  add_scenario(replay, "--scenario", command.choice, line);
  add_profile(replay, command.choice);
  add_settings(replay, command.choice);
  CLI::Option* trace = replay.add_flag_callback(
      "--trace",
      [&command] { command.verbosity = Verbosity::kTrace; },
      "print one line for every event, frame and fault");
  add_trace_filter(replay, command.filter, trace);
  replay
      .add_flag_callback(
          "--quiet",
          [&command] { command.verbosity = Verbosity::kQuiet; },
          "print only the run's fingerprint")
      ->excludes(trace);
  // --verbose has no effect here.  It is accepted because a shortened failure report recommends it
  // right beside the `replay` command line, so users will add it to that line.
  replay.add_flag_callback(
      "--verbose", [] {}, "print the whole timeline, which is the default");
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
              "--save-events", command.save_events, "write all simulator events to this file")
          ->type_name("FILE");
  replay
      .add_option("--compare-events",
                  command.compare_events,
                  "compare with events saved by another run or build; exit 13 if they differ")
      ->type_name("FILE")
      ->excludes(save);
  replay
      .add_option("--save-files",
                  command.save_files,
                  "copy the files of each machine into this new folder, at the end of the run or "
                  "at --until")
      ->type_name("DIR")
      ->excludes(stop);
  replay
      .add_flag("--twice",
                command.twice,
                "repeat the run, also in a new process; exit 13 if the runs differ")
      ->excludes("--until", "--break-at", "--compare-events");
  add_picture(replay, command, line);
  line.later.push_back([&command] {
    if (command.choice.switches.empty() || sim::parse_unsigned(command.what)) return;
    throw CLI::ValidationError("--with", "is for seeds; edit the line 'scenario with' of the file");
  });
}

void add_shrink(CommandLine& line, ShrinkCommand& command) {
  CLI::App& shrink = *line.app.add_subcommand(
      "shrink", "reduce a failing run to the smallest one that still fails");
  shrink.footer(kExitCodes);
  command.program = line.program;
  shrink.add_option("SEED|FILE", command.what, "a seed, or the plan file of a failed run")
      ->required();
  add_scenario(shrink, "--scenario", command.choice, line);
  add_profile(shrink, command.choice);
  add_settings(shrink, command.choice);
  add_jobs(shrink, command.options.jobs);
  add(
      shrink,
      "--budget",
      [&command](const auto& flag, const auto& text) {
        command.options.budget = duration_of(flag, text);
      },
      "stop after this much real time, and keep the smallest run found so far (default: no limit)")
      ->type_name("T");
  shrink.add_flag_callback(
      "--no-explain",
      [&command] { command.options.explain.reset(); },
      "skip the analysis of which faults the failure needs and when it became inevitable");
  shrink
      .add_option("--out",
                  command.out,
                  "where to write the shrunk plan file (default: NAME.small.plan beside NAME.plan)")
      ->type_name("FILE");
}

}  // namespace holdfast::tools
