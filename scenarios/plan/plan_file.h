#pragma once

// Reads and writes plan files.  A plan file is a text file that describes one whole simulated run.
// The simulator writes one for every failure, and the command `holdfast-sim replay` repeats that
// run.
//
// The format is that of sim/plan/plan.h (the settings of the simulated world and the faults, one
// per line), with these additional lines:
//
//   scenario name swarm                    the scenario (plan generator) that was used
//   scenario with SWITCH...                the enabled options of a user-written protocol
//   scenario events_max 3000000            the limit on events in the phase with faults
//   scenario liveness_events_max 400000    the limit on events after faults are healed
//   scenario log.window 16                 any setting of the cluster (cluster_options.h)
//   scenario recorded.core HEX             the hash of the sources that determine the run
//   scenario recorded.fingerprint HEX      the hash of all events of the run
//   scenario recorded.plan HEX             the hash of the plan, which reveals later edits
//   scenario recorded.property agreement   the first property that the run violated
//   scenario recorded.event 416            the number of the event that showed the violation
//   scenario recorded.trail.0 HEX...       one hash byte per protocol event, so that another
//   scenario recorded.trail.1 HEX...       build can find the event at which its replay differs
//   scenario recorded.file.0 HEX PATH      the hash of a real file that an executable has opened
//   operation append at=1500ms node=2 arg=3
//
// The lines recorded.core, recorded.fingerprint and recorded.plan are either all present or all
// absent, except that a run that did not end normally has no fingerprint.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/subject.h"

namespace holdfast::scenarios {

// The result of the run for which a plan file was written.
struct Recording {
  // The source hash: the hash of the protocol's and the simulator's sources in the build that
  // executed the run.
  std::uint64_t core = 0;
  // The hash of all events of the run.  Absent if the run did not end normally.
  std::optional<std::uint64_t> fingerprint;
  // The first property that the run violated, and the number of the protocol event
  // (protocol/model/events.h) that showed the violation.  `property` is empty if no property was
  // violated, or if the process died.
  std::string property;
  std::uint64_t event = 0;
  // One hash byte per protocol event (see tools/holdfast-sim/base/trail.h).  Empty if the events
  // were not recorded.
  std::string trail;
  // See RunResult::real_files.
  std::string real_files = {};

  bool operator==(const Recording&) const = default;
};

struct PlanFile {
  RunPlan plan;
  std::optional<Recording> recording;
  // True if the plan differs from the recorded one because the file was edited.  The recorded
  // fingerprint is then meaningless.
  bool edited = false;
  // The lines that this build cannot read, each with the reason.  Only parse_foreign_plan_file()
  // fills this list.
  std::vector<std::string> skipped;
};

// Returns the text of a plan file.  Each line of `comment` becomes a comment at the top of the
// file.
std::string save_plan_file(const RunPlan& plan,
                           const std::optional<Recording>& recording,
                           std::string_view comment = {});

// Parses a plan file, and returns a plan that is complete and valid.  `subjects` lists the systems
// that can be tested (subject.h).  RunPlan::subject is set to the system that has the scenario
// named in the file.  If no system has that scenario, the replicated log is assumed, except in a
// program that tests a user's code, where parsing fails.  An error message names the line and the
// item, and says what to do.
tl::expected<PlanFile, std::string> parse_plan_file(std::string_view text, Subjects subjects = {});

// Like parse_plan_file(), for a file that another build wrote.  A line that this build cannot read,
// for example because it has an unknown setting or kind of fault, is ignored and listed in
// PlanFile::skipped.
tl::expected<PlanFile, std::string> parse_foreign_plan_file(std::string_view text,
                                                            Subjects subjects = {});

// Returns the source hash that is recorded in the text of a plan file, if there is one.  The rest
// of the text need not be valid.
std::optional<std::uint64_t> recorded_core(std::string_view text);

}  // namespace holdfast::scenarios
