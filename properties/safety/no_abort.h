#pragma once

#include <bitset>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kNoAbort{
    .name = "no_abort",
    .modality = Modality::kAlways,
    .order = Order::kPerNode,
    .failure = FailureClass::kCrash,
    .statement = "a node whose storage never failed does not stop by itself",
    .reference = "docs/internals/proofs.md 1, I8",
};

// Cannot see: a stop without a cause on a node whose disk had trouble before.  From its first disk
// fault on, in every later life, a node is excused.
class NoAbort : public Judge {
 public:
  explicit NoAbort(const Bench& bench);

  void on_event(const Event& e) override;
  void on_storage_fault(NodeId node) override;

 private:
  // A damaged disk may stop its node at any later time, in any later life.
  std::bitset<256> excused_;
};

}  // namespace holdfast::properties
