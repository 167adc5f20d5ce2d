#pragma once

// The judge that checks the reasons that a node gives when it refuses a read.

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

// This judge cannot tell whether a catch-up, a barrier or a wait that timed out could have
// succeeded.
class Refusals : public Judge {
 public:
  explicit Refusals(const JudgeContext& context);

  void on_event(const Event& e) override;
  void forget_below(Position p) override;

 private:
  // A read, catch-up, barrier or wait that is in progress.
  struct Call {
    EventKind called{};
    Interval range;
    bool reason_given = false;
  };

  // The sequence numbers of the events in which one node learned each position, last restored its
  // state, and last reported the status VOTING.  Messages cite them as evidence against a refusal.
  struct Said {
    PositionWindow<std::uint64_t> learned;
    std::uint64_t restored = 0;
    std::uint64_t status = 0;
  };

  void note(const Event& e);
  std::string learned_text(NodeId node, Position p) const;
  void refused(const Event& e);
  void returned(const Event& e);
  // Returns why the reason for the refusal `e` is wrong, or an empty string if the reason is valid.
  std::string objection(const Event& e, const Call& call) const;
  std::string objection_to_read(const Event& e, const Call& call) const;

  FlatMap<Call> calls_;     // Indexed by operation id.
  std::vector<Said> said_;  // Indexed by node id.
};

}  // namespace holdfast::properties
