#pragma once

// The oracle, the part of the model checker that decides whether the log behaves correctly.  It
// runs Lamport's TLA+ module Voting ("Paxos" in tlaplus/Examples) on the events that the members
// report.
//
// A reported promise is Voting's action IncreaseMaxBal, and a reported acceptance is VoteFor.  Each
// vote must be safe when it is reported: no other value was chosen, or can still be chosen, in a
// lower ballot (Voting's SafeAt).  It follows that a chosen value never changes.  So it only
// remains to check that learners and clients are told nothing but chosen values, and that reads
// omit none of them.  The oracle keeps a member's votes and their ballots even after the member
// loses its disk.
//
// When the member list changes, each vote is counted under the list that was in force when the vote
// was cast.  The oracle also checks the three conditions that make this sound.  No two different
// lists have the same version number.  Each list differs from the previous list by at most one
// member.  A list takes effect only after a quorum of members has confirmed that they store the
// whole log, unless the log was founded with that list.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/explore/oracle.h"

namespace holdfast::scenarios {

class LogOracle final : public explore::Oracle {
 public:
  // The nodes have the ids 1 to `members`.  The last `newcomers` of them are not in the initial
  // member list.
  explicit LogOracle(std::uint32_t members, std::uint32_t newcomers = 0)
      : members_(members),
        founders_(members - newcomers) {}

  std::string start() const override;
  explore::OracleState judge(const std::string& memory,
                             const explore::Observed& observed) const override;

 private:
  std::uint32_t members_;
  std::uint32_t founders_;
};

}  // namespace holdfast::scenarios
