#pragma once

// This judge checks that a newly elected coordinator (leader) knows all acknowledged entries.

#include <array>
#include <map>
#include <optional>

#include "properties/facts/claim.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kElectionCompleteness{
    .name = "election_completeness",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "an elected coordinator knows everything that was acknowledged before its elect() "
        "was called, has learned all of it, and writes only above it",
    .reference = "docs/internals/proofs.md 6, I14",
};

// The new coordinator must know what was acknowledged before its election began (the call of
// Coordinator::elect() in protocol/paxos/coordinator.h).  It need not know what was acknowledged
// later: during the election, the old coordinator may still acknowledge entries that its quorum
// accepted earlier.
//
// This judge cannot detect the loss of a value that was chosen but never acknowledged; the judge in
// agreement.h covers that.
class ElectionCompleteness : public Judge {
 public:
  explicit ElectionCompleteness(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;

 private:
  struct Election {
    Ballot ballot;
    // The highest position acknowledged when elect() was called.
    std::optional<Claim> floor;
    std::uint64_t seq = 0;
  };

  struct Tenure {
    Ballot ballot;
    // The last position of the log when the coordinator was elected.  The coordinator must know the
    // chosen values up to this position, and may propose new values only above it.
    std::optional<Position> end;
    std::uint64_t seq = 0;
  };

  // The positions that damage has destroyed at a member, and below which it has passed over them.
  struct Lost {
    IntervalSet positions;
    Position passed_below;
  };

  void acknowledged(const Event& e);
  void elected(const Event& e);
  void check_learned(const Event& e, Position last);
  void proposed(const Event& e);

  std::optional<Claim> acknowledged_;
  std::map<NodeId, Lost> lost_;
  std::array<std::optional<Election>, 256> elections_;
  std::array<std::optional<Tenure>, 256> tenures_;
};

}  // namespace holdfast::properties
