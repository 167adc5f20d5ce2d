#pragma once

// Produces the timeline of a short failing run, as an aid to finding the bug.  The timeline is the
// run's trace without frames and coverage points, and with these additional lines:
//
//   commit begins, commit ends   a disk job that changed the disk, including by a deletion
//   disk job begins              a job still running when its member died or the timeline ended
//   promise answer               the contents of an answer to a promise request, at its arrival
//   bounds answer                the end of the log as reported to a barrier, catch-up or recovery
//   own record, own end          the asking member's own answer, which is not sent as a frame
//
// Disk jobs are detected only by watching whether a disk is busy.  If two jobs overlap, the start
// of the second is therefore shown only if it outlasts the first, and at the time when the first
// ends.

#include <string>
#include <string_view>

#include "protocol/fiber/stack_pool.h"

#include "scenarios/plan/subject.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// Plays `plan` up to its first violation, which must be `failure`, and returns the timeline.  For a
// long run, the timeline has only the last lines and the events that the failure refers to.
std::string tell_story(const scenarios::RunPlan& plan,
                       const ViolationRecord& failure,
                       StackPool& stacks);

// Returns an indented line that says what a client could lose if `property` is violated.  Returns
// an empty string for a property that is not in holdfast's catalog.
std::string impact_text(std::string_view property, const scenarios::Subject& subject);

// Returns the description of a failure from account_of(), followed by its impact_text().
std::string account_with_impact(const SeedRecord& record, const scenarios::Subject& subject);

}  // namespace holdfast::tools
