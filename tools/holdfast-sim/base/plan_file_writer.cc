#include "tools/holdfast-sim/base/plan_file_writer.h"

#include <fmt/format.h>

#include "protocol/text/terminal_text.h"

#include "real/program/build.h"
#include "real/program/files.h"

#include "scenarios/log_subject.h"
#include "scenarios/run.h"
#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/trail.h"

namespace holdfast::tools {

void add_trail(SeedRecord& record, const scenarios::RunPlan& plan, StackPool& stacks) {
  TrailRecorder recorder;
  scenarios::RunHooks hooks;
  hooks.watcher = &recorder;
  hooks.until_violation = true;
  record.real_files = scenarios::run(plan, stacks, hooks).real_files;
  record.trail = recorder.trail();
}

std::string write_plan_file(const std::string& path,
                            const scenarios::RunPlan& plan,
                            const SeedRecord& record,
                            std::string_view about) {
  const std::uint64_t digest = subject_of(plan).code_digest();
  scenarios::Recording recording{
      .core = source_hash(digest), .trail = record.trail, .real_files = record.real_files};
  if (record.crash.empty()) recording.fingerprint = record.figures.fingerprint;
  std::string comment = fmt::format("{}: ", exit_name(record.exit_code()));
  if (!died_first(record) && !record.found.empty()) {
    const ViolationRecord& first = record.found.front();
    recording.property = first.property;
    recording.event = first.event;
    comment += fmt::format("{} at event {}, {}: {}\ncheck {}\n",
                           first.property,
                           first.event,
                           seconds_text(first.time_ns),
                           first.text,
                           first.check);
  } else {
    const auto name = name_of(record);
    comment += (name ? to_string(*name) : "two runs of the same seed differed") + "\n";
  }
  comment += "written by " + program_line(digest) + "\n" + std::string(about);
  return write_file(
      path, scenarios::save_plan_file(plan, recording, protocol_text::terminal_lines(comment)));
}

std::string compared_with(const scenarios::Recording& recorded, const SeedRecord& record) {
  if (recorded.property.empty()) return "";
  const auto name = name_of(record);
  if (!name) {
    return fmt::format("the file records a failure of {} at event {}, but this run does not fail\n",
                       recorded.property,
                       recorded.event);
  }
  if (name->property != recorded.property) {
    return fmt::format("this failure differs from the recorded one, which was {} at event {}\n",
                       recorded.property,
                       recorded.event);
  }
  const std::uint64_t event = record.found.empty() ? 0 : record.found.front().event;
  if (event == recorded.event) return "the failure that was recorded\n";
  return fmt::format(
      "the recorded property fails again, but was recorded at event {} and fails here at {}\n",
      recorded.event,
      event);
}

}  // namespace holdfast::tools
