#pragma once

#include <optional>
#include <string>
#include <vector>

#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kRefusals{
    .name = "refusals",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement = "a read is refused only for a documented reason that is true at its replica",
    .reference = "docs/program/cpp.md, Errors",
};

// Cannot see: whether a catch-up, a barrier or a wait that ran out of time could have succeeded.
class Refusals : public Judge {
 public:
  explicit Refusals(const Bench& bench);

  void on_event(const Event& e) override;
  void forget_below(Position p) override;

 private:
  // Under way.
  struct Call {
    EventKind called{};
    Interval range;
    bool reason_given = false;
  };

  // The events that show a reason to be wrong, of one node.
  struct Said {
    PositionWindow<std::uint64_t> learned;
    std::uint64_t restored = 0;
    std::uint64_t status = 0;
  };

  void note(const Event& e);
  std::string learned_text(NodeId node, Position p) const;
  void refused(const Event& e);
  void returned(const Event& e);
  // What is wrong with the reason; nothing if it holds.
  std::string objection(const Event& e, const Call& call) const;
  std::string objection_to_read(const Event& e, const Call& call) const;

  FlatMap<Call> calls_;     // by op
  std::vector<Said> said_;  // by node
};

}  // namespace holdfast::properties
