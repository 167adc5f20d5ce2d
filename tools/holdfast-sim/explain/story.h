#pragma once

// A short run for somebody who looks for the bug: the trace without frames and points, and with
// what the events leave out.
//
//   commit begins, commit ends   a disk job that changed the disk; deletions count too
//   disk job begins              one that had not ended when its member died, or the story did
//   promise answer               what an answer to a promise carried when it arrived
//   bounds answer                the end that a barrier, a catch-up or a recovery was told
//   own record, own end          the same of the asking member, which sends itself no frames
//
// Disks are seen from outside.  A job that runs beside another one has a beginning only if it
// outlasts that one, and the beginning is shown then.

#include <string>
#include <string_view>

#include "protocol/fiber/stack_pool.h"

#include "scenarios/plan/subject.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// Plays `plan` up to its first violation, which is `failure`.  Of a long run the story has the end,
// and the events that the failure names.
std::string tell_story(const scenarios::RunPlan& plan,
                       const ViolationRecord& failure,
                       StackPool& stacks);

// What a client could lose, as an indented line; empty if the catalog does not know the property.
std::string impact_text(std::string_view property, const scenarios::Subject& subject);

// account_of(), and what is at stake.
std::string account_with_impact(const SeedRecord& record, const scenarios::Subject& subject);

}  // namespace holdfast::tools
