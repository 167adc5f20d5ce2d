#pragma once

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

// Looks at the end of the run.
//
// Does not apply unless watch() was called.  A member compares only the last positions that it has
// learned, when it hears of a new coordinator: the scenario must let it stay up and connected then.
class Conflict : public Judge {
 public:
  explicit Conflict(const Bench& bench)
      : Judge(kConflict, {EventKind::kLearned, EventKind::kStopped}, bench) {}

  void watch() { watches_ = true; }

  void on_event(const Event& e) override;
  void finish() override;

 private:
  bool watches_ = false;
  bool noticed_ = false;
  // What each member has learned there last.
  std::map<Position, std::map<NodeId, ValueName>> learned_;
};

}  // namespace holdfast::properties
