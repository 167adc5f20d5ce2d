#pragma once

// This judge checks that a node does not stop unless its storage has failed.

#include <bitset>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kNoAbort{
    .name = "no_abort",
    .modality = Modality::kAlways,
    .order = Order::kPerNode,
    .failure = FailureClass::kCrash,
    .statement = "a member whose storage has not failed does not stop by itself",
    .reference = "docs/internals/proofs.md 1, I8",
};

// Once a node has had a storage fault, this judge accepts any stop of that node until its next
// boot.  It therefore cannot detect an unjustified stop in that time.
class NoAbort : public Judge {
 public:
  explicit NoAbort(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_storage_fault(NodeId node) override;
  void on_boot(NodeId node) override;

 private:
  // The nodes that have had a storage fault since their last boot.
  std::bitset<256> excused_;
};

}  // namespace holdfast::properties
