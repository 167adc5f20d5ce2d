#pragma once

// This judge checks that a node learns a value (records it as chosen) only after a quorum has
// accepted it.

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kLearnedIsChosen{
    .name = "learned_is_chosen",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .beyond = Beyond::kHolds,
    .statement =
        "a value that is learned, or reported as chosen, was accepted by a quorum at one ballot; a "
        "tombstone lies below a chosen TRUNCATE",
    .reference = "Paxos Made Simple 2.2 (a value is chosen when a quorum accepts one proposal)",
};

// Compares learned values with the votes that members reported, not with the contents of disks, so
// the property holds even with more faults than the protocol promises to survive.  The property
// does not apply while a member runs on an older copy of its disk, or to a new log started after
// all disks were lost.
//
// This judge cannot tell whether a vote was durable when it was reported.  The judge in monotonic.h
// checks that when the node next starts.
class LearnedIsChosen : public Judge {
 public:
  explicit LearnedIsChosen(const JudgeContext& context);

  void on_event(const Event& e) override;

 private:
  void learned(const Event& e, const Learning& learning);
  void said_chosen(const Event& e, const Vote& chosen);
  void restored(const Event& e, Position first, Position last);
  std::string votes_at(Position p) const;
};

}  // namespace holdfast::properties
