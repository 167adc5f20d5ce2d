#pragma once

// The judge that checks that a member stops if two members have learned different values at the
// same position.

#include <cstdint>
#include <map>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kConflict{
    .name = "conflict",
    .modality = Modality::kEventually,
    .order = Order::kTotal,
    .beyond = Beyond::kHolds,
    .failure = FailureClass::kLiveness,
    .statement =
        "if two members have learned different values at one position, one of them notices and "
        "stops",
    .reference = "docs/internals/protocol.md 9.2",
};

// The check is made at the end of the run, and only if watch() was called.
//
// A member compares only its most recently learned positions, and only when it hears of a new
// coordinator.  The scenario must therefore keep the member running and connected at that time.
class Conflict : public Judge {
 public:
  explicit Conflict(const JudgeContext& context)
      : Judge(kConflict, {EventKind::kLearned, EventKind::kStopped}, context) {}

  void watch() { watches_ = true; }

  void on_event(const Event& e) override;
  void finish() override;

 private:
  bool watches_ = false;
  bool noticed_ = false;
  // For each position, the value that each member most recently learned there.
  std::map<Position, std::map<NodeId, ValueName>> learned_;
};

}  // namespace holdfast::properties
