#pragma once

// Chooses the lines that explain a failed run of a user's protocol.

#include <string>
#include <vector>

#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::testing::user {

// Returns at most 40 lines.  They begin with '*' for the events and calls that the violation names,
// with '>' for the steps that led to those, and else with a space.  The remaining room goes to the
// lines near the named ones: first to crashes and faults, then to observations and notes, and last
// to frames and timers, whose repetitions are shown once.  Requires: `summary` has a violation.
std::vector<std::string> timeline_of(const RunSummary& summary);

}  // namespace holdfast::testing::user
