#pragma once

// Prepares the story of a failed run of executables for its short timeline.  A server fills the
// story with its traffic, among which the cause of the failure would be lost.

#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::posix {

// Returns true if the line tells of data that was lost because a sync had failed.
bool blames_failed_sync(const scenarios::TimelineLine& line);

// Marks the faults, the losses of power and the lost writes as causes, and rates traffic as
// routine.  Requires: the summary has a violation.
void bring_out_causes(testing::user::RunSummary& summary);

}  // namespace holdfast::posix
