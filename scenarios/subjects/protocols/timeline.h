#pragma once

// Chooses the lines that explain a failed run of a user's protocol.

#include <string>
#include <vector>

#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::testing::user {

// Returns at most 40 lines.  A line begins with '*' for an event or call that the violation names,
// with '>' for a step that led to such an event, and otherwise with a space.  The rest of the 40
// are lines near the named ones.  Crashes and faults are preferred, then observations and notes,
// and last frames and timers, whose repetitions are shown once.  Requires: `summary` has a
// violation.
std::vector<std::string> timeline_of(const RunSummary& summary);

}  // namespace holdfast::testing::user
