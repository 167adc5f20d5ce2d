#pragma once

// This judge checks that no two different values are chosen at the same position, or learned there
// (taken by a node to be chosen).

#include "protocol/model/interval_set.h"

#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kAgreement{
    .name = "agreement",
    .modality = Modality::kAlways,
    .order = Order::kPerNode,
    .statement =
        "at most one value is chosen or learned at a position; a tombstone stands for any "
        "value, but only below a chosen TRUNCATE",
    .reference = "docs/internals/proofs.md 2, I9; Paxos Made Simple 2.1 (P2)",
};

// A node may learn a tombstone, which is a placeholder for a truncated value, only where a chosen
// truncation covers the position.  This judge checks that only at the end of the run, so that it
// works with any interleaving of the nodes' events.  The judge in learned_is_chosen.h checks it
// immediately.
//
// This judge cannot detect a wrong value that no member learned and no quorum accepted.  The judge
// in validity.h checks that a client requested the value.
class Agreement : public Judge {
 public:
  explicit Agreement(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;
  void forget_below(Position p) override;
  void finish() override;

 private:
  struct Agreed {
    bool known = false;
    NodeId by;
    ValueName value;
    std::uint64_t seq = 0;
  };

  void agree(const Event& e, Position p, ValueName value);
  void tombstone(const Event& e, Position p);

  PositionWindow<Agreed> agreed_;
  // The highest position with a tombstone, and the node and event that reported it.  If a
  // truncation covers this position, it covers all other tombstones too.
  std::optional<Position> tombstone_;
  NodeId tombstone_by_;
  std::uint64_t tombstone_seq_ = 0;
};

}  // namespace holdfast::properties
