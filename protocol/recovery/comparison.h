#pragma once

// Notices that other members have learned something else where this one has learned an entry.
//
// The protocol excludes it as long as every disk keeps what it was given.  A disk that comes back
// as an older copy of itself breaks that promise, and nobody can tell while the member that knows
// better is away.  Two histories part at one position and never meet again, so it is enough to
// compare the last positions that both have, once for each coordinator that is heard of.
//
// A member whose history no quorum shares stops; the others are the log from then on, and go on.

#include <vector>

#include "protocol/paxos/proposer.h"

namespace holdfast {

class Comparison {
 public:
  Comparison(Proposer::Wiring wiring, Proposer& proposer);

  // For a fiber of its own.  Stops the node (StoreError::Kind::kConflict).
  void run();

  // Something was heard to be chosen.
  void on_chosen_rose() { chosen_rose_.notify_all(); }

 private:
  enum class Result : std::uint8_t {
    kSame,
    kUnknown,  // nobody who answered has learned the last of them
    kDiffers,  // and fewer than a quorum, this member included, have what it has
  };

  Result compare_often(Position first, Position last);
  Result compare(Position first, Position last);
  // Of what each of the others has, `own` being what this member has.
  Result judge(const std::vector<Action>& own, const std::vector<FetchReply>& others);

  Proposer::Wiring w_;
  Proposer& proposer_;
  // The coordinator's under which it was done last.
  Ballot compared_;
  // The first position that differed.
  Position parted_;
  Event chosen_rose_;
};

}  // namespace holdfast
