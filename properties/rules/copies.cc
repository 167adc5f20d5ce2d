#include "properties/rules/copies.h"

#include <cstdint>

#include "properties/safety/voting.h"

namespace holdfast::properties {
namespace {

// A member that starts checks with the others that its disk is not an older copy: it asks them, is
// asked in return, and gets back the votes of its own ballots.  That takes six frames in a row.
constexpr std::int64_t kFramesOfARecall = 6;

}  // namespace

bool may_stop_waiting(const WitnessWait& wait) {
  const bool is_network_poor =
      wait.were_frames_harmed || wait.travel * kFramesOfARecall > wait.deadline;
  // A tenth of the deadline may be missing, because the member's clock may be fast by that much.
  const bool has_waited = wait.waited >= wait.deadline - wait.deadline / 10;
  return wait.had_fault || (has_waited && (is_network_poor || wait.had_each_witness_a_fault));
}

void check_wait(JudgeSet& judges, NodeId id, const WitnessWait& wait) {
  if (!wait.had_fault && wait.waited < wait.deadline / 2)
    judges.object(kVoting, id, "this member stops waiting for its witnesses before their time");
}

bool starts_own_ballot(const Event& e) {
  return e.kind == EventKind::kElecting ||
         (e.kind == EventKind::kPromised && (e.word(1) & 0xff) == e.node.value);
}

bool check_event_of_copy(JudgeSet& judges, const Event& e) {
  if (e.kind != EventKind::kPromised && e.kind != EventKind::kAccepted) return false;
  judges.object(
      kVoting,
      e.node,
      "this member votes with an older copy of its disk, although a witness could tell it");
  return true;
}

void check_loss_of_vote(JudgeSet& judges, NodeId id, const LossOfVote& loss) {
  if (!loss.is_listener && !loss.had_second_directory)
    judges.object(kVoting, id, "this member stops voting with a good directory");
}

}  // namespace holdfast::properties
