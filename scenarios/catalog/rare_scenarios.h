#pragma once

// Simulator scenarios for code paths that random runs hardly ever reach.  Scenario::reaches lists
// the coverage points (markers on such paths) that a soak test of the scenario must reach.  Each
// function generates the plan (settings, faults and operations) of one run from a seed.

#include <cstdint>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// A write from a coordinator (leader) that has been replaced reaches a member.  That member has
// already truncated the position of the write, and does not know the ballot of the newer
// coordinator.
RunPlan draw_deposed_by_truncation(std::uint64_t seed, sim::Profile profile);

// A member loses its disk, recovers, and is then restarted with a backup from before the loss.
// Votes that others have counted disappear, which the protocol does not promise to survive.  So the
// plan always has the fault profile sim::Profile::kBeyond (no limits on faults), regardless of
// `profile`.
RunPlan draw_restored_backup(std::uint64_t seed, sim::Profile profile);

// A member restarts from an older copy of its disk.  The only other member that remembers a later
// state of that disk, and so could detect the copy, is down.  The plan always has the fault profile
// sim::Profile::kBeyond (no limits on faults), regardless of `profile`.
RunPlan draw_older_copy_unseen(std::uint64_t seed, sim::Profile profile);

// A disk is replaced by a copy that lacks only a few votes.  In some runs the member that starts on
// the copy is cut off from the others, or restarts several times.
RunPlan draw_recent_copy(std::uint64_t seed, sim::Profile profile);

// An empty machine recovers in the place of a member that still runs, and is switched off.  The
// original must find out that its directory is outdated, and recover too.
RunPlan draw_stand_in(std::uint64_t seed, sim::Profile profile);

// A batch of entries from a replaced coordinator arrives late at a member.  For positions in the
// middle of that batch, the member has already voted for the successor's entries.
RunPlan draw_late_run(std::uint64_t seed, sim::Profile profile);

// While it is being elected, a member learns that the log now begins in the middle of a batch of
// entries that it has fetched.
RunPlan draw_truncated_run(std::uint64_t seed, sim::Profile profile);

// A member fetches a batch of entries that covers both positions for which it has no record, and
// positions at which it has voted in an earlier ballot.
RunPlan draw_run_over_votes(std::uint64_t seed, sim::Profile profile);

// Members lose power, or meet errors of their disks, again and again while they start.
RunPlan draw_interrupted_starts(std::uint64_t seed, sim::Profile profile);

// A client repeats an append after a failover, while the deposed coordinator still has its vote for
// the first attempt.
RunPlan draw_repeat_after_failover(std::uint64_t seed, sim::Profile profile);

// Coordinators in turn reach only a minority, so that the disks have different votes for the same
// positions.  After each turn, random sets of these disks are rescued.
RunPlan draw_differing_votes(std::uint64_t seed, sim::Profile profile);

// All members that a listener knows are replaced and switched off while that listener is down.
RunPlan draw_members_replaced(std::uint64_t seed, sim::Profile profile);

}  // namespace holdfast::scenarios
