#pragma once

// Produces the timeline of a short failing run, as an aid to finding the bug.  The timeline is the
// run's trace (tools/holdfast-sim/base/trace.h) without the lines for network messages and for code
// coverage.  It has these additional lines, in which a disk job is an asynchronous disk operation:
//
//   commit begins, commit ends   a disk job that changed the disk, including by a deletion
//   disk job begins              a job still running when its member died or the timeline ended
//   promise answer               the contents of a Paxos phase 1b message, at its arrival
//   bounds answer                the end of a member's log, as reported to a member that asked for
//                                it in order to read, to catch up or to recover
//   own record, own end          like the two answers above, but from the asking member's own log,
//                                so that no message is sent
//   request, forwarded request,  in a run with clients, the messages that request_lines.h selects
//   answer, error,
//   connection refused
//
// Disk jobs are detected only by watching whether a disk is busy.  If two jobs overlap, the second
// is therefore shown only if it outlasts the first.  It then appears to begin when the first ends.

#include <string>
#include <string_view>

#include "protocol/fiber/stack_pool.h"

#include "scenarios/plan/subject.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// A run that fails after more events than this is too long for a person to read.
inline constexpr std::uint64_t kToldEvents = 20'000;

// Returns true if tell_story() can explain `record`, which is the result of `plan`: the log has
// run, and has failed within kToldEvents events.
bool has_story(const scenarios::RunPlan& plan, const SeedRecord& record);

// Runs `plan` (the settings, faults and operations of one run) up to its first violation, which
// must be `failure`, and returns the whole timeline.
scenarios::Timeline tell_story(const scenarios::RunPlan& plan,
                               const ViolationRecord& failure,
                               StackPool& stacks);

// Shortens a long timeline to its last lines, and the events and requests that `failure` refers to.
scenarios::Timeline end_of_story(scenarios::Timeline story, const ViolationRecord& failure);

// Returns an indented line that says what a client could lose if `property` is violated.  Returns
// an empty string for a property that is not listed in properties/catalog.h.
std::string impact_text(std::string_view property, const scenarios::Subject& subject);

// Returns the description of a failure from account_of() in tools/holdfast-sim/base/text.h,
// followed by its impact_text().
std::string account_with_impact(const SeedRecord& record, const scenarios::Subject& subject);

}  // namespace holdfast::tools
