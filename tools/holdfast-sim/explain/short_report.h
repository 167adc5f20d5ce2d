#pragma once

// The short forms in which `run` reports a failure: only one violation, and only the lines of the
// timeline that most likely lead to its cause.

#include <cstddef>
#include <string>
#include <string_view>

#include "scenarios/plan/subject.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/explain/shrink.h"

namespace holdfast::tools {

// Begins a last line of a timeline that has advice, which short reports keep.
inline constexpr std::string_view kHintMark = "    hint: ";

// The length of short_report(), unless the description of the violation alone takes most of it.
inline constexpr std::size_t kShortReportLines = 25;

// Returns at most `lines_max` lines of `timeline`, in their order.  In order of preference these
// are: the events that `violation` names, the latest requests and answers that concern it, faults
// and crashes (with a wiped node's last promise and its return as a voter), its other requests and
// answers, the calls of clients (and their errors, if no request concerns `violation`) and the
// events at the position that it names, the events of its node, and all others.  Among equals,
// later lines are preferred.  If no line has the mark '*', the named events get it.
std::string shorten_timeline(const std::string& timeline,
                             const ViolationRecord& violation,
                             std::size_t lines_max);

// Like account_with_impact() in story.h, but without later violations, and with a shortened
// timeline.  Requires: the run failed.
std::string short_account(const SeedRecord& record, const scenarios::Subject& subject);

// Describes a shrunk run: its size, its violation, its timeline, and the command with which
// `program` replays its plan file `path`.
std::string short_report(const Shrunk& shrunk, const std::string& program, const std::string& path);

}  // namespace holdfast::tools
