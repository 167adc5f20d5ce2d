#pragma once

// What is right for the log, as an oracle of the checker: Lamport's Voting runs beside the code.
//
// A promise that was said is IncreaseMaxBal, an acceptance VoteFor.  Each vote must be safe where
// it is said: no other value was or can be chosen in a lower ballot (SafeAt of the module Voting,
// "Paxos" in tlaplus/Examples).  So what is chosen never changes, and it is enough to ask of
// learners and clients that they were told nothing else, and that reads have all of it.  What was
// said stays said: wipes leave the ghosts of votes behind, and the ballots that they were given in.
//
// Where the members of the log change, votes are counted by the list under which they were said.
// That lists may be counted so is judged as well: each version is one list, differs from the one
// before by one member at most, and takes effect after a quorum confirmed that it has the whole
// log.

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
  // Members have the ids 1 to `members`; so many of the last ones are `newcomers`.
  explicit LogOracle(std::uint32_t members, std::uint32_t newcomers = 0)
      : members_(members),
        founders_(members - newcomers) {}

  std::string start() const override;
  explore::Ruling judge(const std::string& memory,
                        const explore::Observed& observed) const override;

 private:
  std::uint32_t members_;
  std::uint32_t founders_;
};

}  // namespace holdfast::scenarios
