#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/env/check.h"

namespace holdfast {

// The arithmetic of majority quorums for a given number of members.  All protocol code uses this
// class.  The code that checks invariants in tests deliberately does its own counting, so that it
// would find a bug here.
class Quorum {
 public:
  // The result of a vote: still undecided, won, or lost.
  enum class Verdict : std::uint8_t { kOpen, kYes, kNo };

  // Requires: members > 0.
  explicit constexpr Quorum(std::size_t members) : members_(members) {
    HOLDFAST_REQUIRE(members > 0, members);
  }

  // Returns the smallest number such that any two sets of that many members overlap.
  constexpr std::size_t size() const { return members_ / 2 + 1; }

  // Converts to size(), so that a quorum can be compared and printed as a number.
  // NOLINTNEXTLINE(google-explicit-constructor): reads as a number.
  constexpr operator std::size_t() const { return size(); }

  constexpr std::size_t members() const { return members_; }

  constexpr bool reached(std::size_t votes) const { return votes >= size(); }

  // Returns true if no quorum is possible when `without` of the members do not vote.
  constexpr bool lost(std::size_t without) const { return without + size() > members_; }

  // Returns the result of a vote in which `yes` members agreed and `no` members refused.  The
  // remaining members may still answer.
  constexpr Verdict decide(std::size_t yes, std::size_t no) const {
    HOLDFAST_REQUIRE(yes + no <= members_, yes, no, members_);
    if (reached(yes)) return Verdict::kYes;
    return lost(no) ? Verdict::kNo : Verdict::kOpen;
  }

  // Returns true if a member that lost its disk can recover, which requires a quorum made of other
  // members.
  constexpr bool survives_a_loss() const { return reached(members_ - 1); }

  // Returns the number of other members that a member must ask so that they overlap every quorum
  // that consists only of other members.
  constexpr std::size_t witnesses() const { return size() - 1; }

 private:
  std::size_t members_;
};

}  // namespace holdfast
