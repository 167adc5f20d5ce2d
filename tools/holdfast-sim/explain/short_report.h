#pragma once

// The short forms in which `run` reports a failure: only one violation, and only the lines of the
// timeline that most likely lead to its cause.

#include <cstddef>
#include <string>

#include "scenarios/plan/subject.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/explain/shrink.h"

namespace holdfast::tools {

// The length of short_report(), unless the description of the violation alone takes most of it.
inline constexpr std::size_t kShortReportLines = 25;

// Returns at most `lines_max` lines of `timeline`, in their original order.  Lines are preferred in
// this order, and among equals the later ones:
//
//   1. the events that `violation` names
//   2. the latest requests and answers that concern the violation
//   3. faults and crashes; for a node that lost its disk, also its last promise before the loss
//      and its return as a voter
//   4. the other requests and answers that concern the violation
//   5. the calls of clients, and the events at a position that the violation names; also the
//      clients' errors, if no request concerns the violation
//   6. the other events of the node at which the violation was found
//
// If no line has the mark '*' yet, the events that `violation` names get it.
scenarios::Timeline shorten_timeline(scenarios::Timeline timeline,
                                     const ViolationRecord& violation,
                                     std::size_t lines_max);

// Like account_with_impact() in story.h, but without later violations, and with a shortened
// timeline.  Requires: the run failed.
std::string short_account(const SeedRecord& record, const scenarios::Subject& subject);

// Describes a shrunk run: its size, its violation, its timeline, and the command with which
// `program` replays its plan file `path`.
std::string short_report(const Shrunk& shrunk, const std::string& program, const std::string& path);

}  // namespace holdfast::tools
