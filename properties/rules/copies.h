#pragma once

// The rules for a member whose disk may have been replaced by an older copy.  Such a member must
// not vote if it can reach a *witness*: another member that knows of a vote which the copy lacks.

#include "protocol/env/time.h"

#include "properties/judge_set.h"

namespace holdfast::properties {

// Describes a member that has stopped waiting for its witnesses.
struct WitnessWait {
  // The time since the member's boot, and the time that it is set to wait.
  Duration waited;
  Duration deadline;
  // The longest time that a frame takes without a fault.
  Duration travel;
  // The network has lost, damaged or delayed a frame by chance since the boot.
  bool were_frames_harmed = false;
  // These two cover the last span_of_faults().  A witness that was down counts as having a fault.
  bool had_fault = false;
  bool had_each_witness_a_fault = false;

  // Faults count from one `deadline` before the member's boot, because a fault can affect frames
  // and connections for a while after it has ended.
  Duration span_of_faults() const { return waited + deadline; }
};

// True if an injected fault has made each witness unreachable, or has affected the member itself.
// Otherwise the member should have heard from a witness.
bool may_stop_waiting(const WitnessWait& wait);

// No member knows that its disk is good, so each must wait its time.  Half of it is demanded,
// because a clock may be fast.
void check_wait(JudgeSet& judges, NodeId id, const WitnessWait& wait);

// True if `e` shows that its node starts a ballot of its own.  No witness can prevent that.
bool starts_own_ballot(const Event& e);

// Call for each event of a member on an older copy that a witness could have told.  Reports the
// event if it is a vote, and then returns true.
bool check_event_of_copy(JudgeSet& judges, const Event& e);

// Describes a voter that has stopped voting.
struct LossOfVote {
  // The member list leaves it out, so it has become a listener.
  bool is_listener = false;
  // A second data directory with its id has existed, such as a copy of its disk.
  bool had_second_directory = false;
};

// A member may stop being a voter only for one of the two reasons in `loss`.
void check_loss_of_vote(JudgeSet& judges, NodeId id, const LossOfVote& loss);

}  // namespace holdfast::properties
