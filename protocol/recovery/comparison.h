#pragma once

// Detects diverged logs: positions at which other members have learned (recorded as chosen) a
// different value than this member.
//
// The protocol prevents divergence as long as every disk keeps what was synced.  A disk that is
// replaced by an older copy breaks that assumption, and this goes unnoticed while the members that
// could detect the old copy are unreachable.  Two logs that have diverged stay different from then
// on.  So it is enough to compare the last few positions that both have, once for each new
// coordinator.
//
// A member stops if its log differs and fewer than a quorum of members have the same values as it
// has.  The other members continue, and their values are the log from then on.

#include <vector>

#include "protocol/paxos/proposer.h"

namespace holdfast {

class Comparison {
 public:
  Comparison(Proposer::Wiring wiring, Proposer& proposer);

  // The background loop that compares the logs.  Run it in its own fiber.  If this member's log has
  // diverged, it stops the node with StoreError::Kind::kConflict.
  void run();

  // Call when more positions have become known to be chosen.
  void on_chosen_rose() { chosen_rose_.notify_all(); }

 private:
  enum class Result : std::uint8_t {
    kSame,
    kUnknown,  // No member that answered has learned the last of the compared positions.
    // A value differs, and fewer than a quorum, including this member, have this member's value.
    kDiffers,
  };

  Result compare_with_retries(Position first, Position last);
  Result compare(Position first, Position last);
  // Compares this member's log records, `own`, with the records in the replies of the other
  // members.
  Result judge(const std::vector<Action>& own, const std::vector<FetchReply>& others);

  Proposer::Wiring w_;
  Proposer& proposer_;
  // The ballot of the coordinator under which the last comparison succeeded.
  Ballot compared_;
  // The first position at which the logs differed.
  Position diverged_at_;
  Event chosen_rose_;
};

}  // namespace holdfast
