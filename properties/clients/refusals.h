#pragma once

// This judge checks that a node gives a true reason when it refuses a read.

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

// The calls catchup(), barrier() and await() of Log::Reader (protocol/log.h) wait until a node has
// enough of the log for a read.  If such a call times out, this judge cannot tell whether it could
// have succeeded.
class Refusals : public Judge {
 public:
  explicit Refusals(const JudgeContext& context);

  void on_event(const Event& e) override;
  void forget_below(Position p) override;

 private:
  // A call of read(), catchup(), barrier() or await() that is in progress.
  struct Call {
    EventKind called{};
    Interval range;
    bool reason_given = false;
  };

  // Sequence numbers of some of one node's events.  The message of a violation cites them as
  // evidence that a refusal was wrong.  `learned` has, for each position, the event in which the
  // node learned the chosen value.  `restored` is the last event in which it restored its state
  // from disk, and `status` the last in which it reported that it may vote.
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
