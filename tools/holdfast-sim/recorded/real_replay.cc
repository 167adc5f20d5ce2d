#include "tools/holdfast-sim/recorded/real_replay.h"

#include <cstdio>
#include <span>
#include <string>

#include <fmt/format.h>

#include "protocol/model/events.h"

#include "real/program/build.h"
#include "real/program/interrupt.h"
#include "real/program/progress_line.h"
#include "real/record/replay.h"

#include "tools/holdfast-sim/base/event_text.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

using real::ReplayReport;

// Returns the flags of `command` that work only for simulated runs, or null if it has none.
const char* unsupported_flags(const ReplayCommand& command) {
  if (command.draws()) return "--html and --perfetto";
  if (command.until || command.break_at) return "--until and --break-at";
  if (!command.save_events.empty() || !command.compare_events.empty()) {
    return "--save-events and --compare-events";
  }
  if (!command.save_files.empty()) return "--save-files";
  if (command.twice) return "--twice";
  const TraceFilter& filter = command.filter;
  if (filter.node || filter.position || filter.ballot || !filter.frames) {
    return "--node, --position, --ballot and --no-frames";
  }
  return nullptr;
}

void print_report(const ReplayReport& report) {
  if (report.config_file.empty()) return print_text("the process died before the member started\n");
  print_text("member {} of {}, holdfastd {}, source hash {}{}\n",
             report.member.value,
             report.config_file,
             report.version,
             report.core,
             report.core == hex16(source_hash()) ? "" : ", which differs from this program's");
  print_text(
      "{} steps in {} of the member's time: {} frames, {} alarms, {} completed disk jobs, {} "
      "closed connections, {} requests\n",
      grouped(report.steps),
      seconds_text(report.span.ns()),
      grouped(report.frames),
      grouped(report.alarms),
      grouped(report.jobs),
      grouped(report.disconnects),
      grouped(report.requests));
  print_text("{} events, {} frames sent, {} writes of the store\n",
             grouped(report.events),
             grouped(report.sent),
             grouped(report.writes));
  if (report.died) {
    print_text(
        "the recording ends in the last step, as when the process dies in it; that step was "
        "replayed, but its original result is not known\n");
  }
}

}  // namespace

int replay_recording_command(const ReplayCommand& command) {
  if (const char* flags = unsupported_flags(command)) {
    print_error(
        "holdfast-sim replay: {} are for runs of the simulator; {} is a recording of "
        "holdfastd\n",
        flags,
        command.what);
    return kExitUsage;
  }
  note_interrupts();
  real::ReplayOptions options;
  if (command.verbosity == Verbosity::kTrace) {
    options.watch = [](Duration at,
                       EventKind kind,
                       std::initializer_list<std::uint64_t> words,
                       std::string_view bytes) {
      print_text(
          "{}\n",
          event_line(seconds_text(at.ns()), kind, std::span(words.begin(), words.size()), bytes));
    };
  }
  tl::expected<ReplayReport, std::string> report;
  {
    ProgressLine line;
    options.go_on = [&](const ReplayReport& sofar) {
      if (line.is_due()) {
        line.show(fmt::format(
            "{} steps, {} since the boot", grouped(sofar.steps), seconds_text(sofar.span.ns())));
      }
      return interrupt_signal() == 0;
    };
    report = real::replay_recording(command.what, options);
  }
  if (!report) {
    print_error("holdfast-sim replay: {}\n", report.error());
    return kExitUsage;
  }
  const bool quiet = command.verbosity == Verbosity::kQuiet;
  if (!quiet) print_report(*report);
  if (interrupt_signal() != 0) {
    print_text("interrupted\n");
    return 128 + interrupt_signal();
  }
  if (const auto& other = report->divergence) {
    if (!quiet)
      print_text("step {}, {} after the member started, at {}: {}\n",
                 grouped(other->step),
                 seconds_text(other->after.ns()),
                 other->given,
                 other->text);
    return kExitNotDeterministic;
  }
  if (!quiet) print_text("the replay matches the recording\n");
  return kExitPassed;
}

}  // namespace holdfast::tools
