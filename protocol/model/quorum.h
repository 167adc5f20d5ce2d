#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/env/check.h"

namespace holdfast {

// How many of n members decide.  The protocol has its arithmetic on quorums from here; judges count
// by themselves, so that a fault here is found.
class Quorum {
 public:
  // What yes and no come to.
  enum class Verdict : std::uint8_t { kOpen, kYes, kNo };

  // Requires: members > 0.
  explicit constexpr Quorum(std::size_t members) : members_(members) {
    HOLDFAST_REQUIRE(members > 0, members);
  }

  // The smallest number of members such that any two such sets share one.
  constexpr std::size_t size() const { return members_ / 2 + 1; }

  // So that a quorum can be compared and printed as the number it is.
  // NOLINTNEXTLINE(google-explicit-constructor): reads as a number.
  constexpr operator std::size_t() const { return size(); }

  constexpr std::size_t members() const { return members_; }

  constexpr bool reached(std::size_t votes) const { return votes >= size(); }

  // The members that are left when `without` of them do not vote are no quorum.
  constexpr bool lost(std::size_t without) const { return without + size() > members_; }

  // Of members that answered yes or no; the others may still do so.
  constexpr Verdict decide(std::size_t yes, std::size_t no) const {
    HOLDFAST_REQUIRE(yes + no <= members_, yes, no, members_);
    if (reached(yes)) return Verdict::kYes;
    return lost(no) ? Verdict::kNo : Verdict::kOpen;
  }

  // A member that lost its disk needs a quorum of others.
  constexpr bool survives_a_loss() const { return reached(members_ - 1); }

  // Any so many of the members other than one meet every quorum that the one is not part of.
  constexpr std::size_t witnesses() const { return size() - 1; }

 private:
  std::size_t members_;
};

}  // namespace holdfast
