#pragma once

// This judge checks that a member stops if two members have learned different values at the same
// position.  To learn a value is to record it as chosen.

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
// A member looks for such a conflict only when it hears of a new coordinator (leader), and only at
// the positions that it learned most recently.  A test that calls watch() must therefore keep the
// member running and connected while a new coordinator is elected.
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
