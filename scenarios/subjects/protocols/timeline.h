#pragma once

// Chooses the lines that explain a failed run of a user's protocol.

#include "scenarios/plan/timeline.h"
#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::testing::user {

// Returns at most 40 lines.  The events and calls that the violation names are marked, and so are
// the steps that led to them.  The rest of the 40 are lines near the named ones.  Crashes and
// faults are preferred, then observations and notes, and last frames and timers, whose repetitions
// are shown once.  Requires: `summary` has a violation.
scenarios::Timeline timeline_of(const RunSummary& summary);

enum class SentFrames : std::uint8_t { kHidden, kShown };

// Returns every line of the run, without marks.
scenarios::Timeline whole_timeline_of(const RunSummary& summary, SentFrames sent_frames);

}  // namespace holdfast::testing::user
