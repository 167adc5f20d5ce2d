#pragma once

// This judge checks that the coordinator (the leader) changes rarely and is never absent for long.

#include <array>
#include <cstdint>
#include <optional>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kSteady{
    .name = "steady",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .failure = FailureClass::kLiveness,
    .statement =
        "the number of elections and the time without a coordinator stay within the scenario's "
        "limits",
    .reference = "docs/internals/protocol.md 10",
};

// The limits that a simulated test sets.  They apply from the start of the run until its last
// phase, in which no more faults are injected.
struct SteadyLimits {
  // The maximum number of successful elections; 0 means no limit.
  std::uint64_t elections_max = 0;
  // The longest allowed time without a running, elected coordinator; 0 means no limit.
  std::int64_t leaderless_ns_max = 0;
};

// An unnecessary election violates no other property, so this judge counts elections.  It reports
// nothing unless allow() has set limits.
//
// It does not notice failed elections, unless they depose a coordinator.  A deposed coordinator
// counts as a coordinator until it finds out that it was deposed.
class Steady : public Judge {
 public:
  explicit Steady(const JudgeContext& context);

  void allow(const SteadyLimits& limits) { limits_ = limits; }

  std::uint64_t elections() const { return elections_; }

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;
  void on_heal(std::span<const NodeId> core) override;
  void finish() override;

 private:
  void elected(const Event& e);
  void lost(NodeId node);
  void check_absence(NodeId node, std::int64_t until_ns);

  SteadyLimits limits_;
  std::uint64_t elections_ = 0;
  std::array<bool, 256> coordinates_{};
  std::size_t coordinators_ = 0;
  // The time since which there has been no coordinator.
  std::int64_t since_ns_ = 0;
  bool healed_ = false;
};

}  // namespace holdfast::properties
