#pragma once

// This judge checks that the order of entries in the log agrees with the order in which clients
// called and completed their operations.

#include <array>
#include <optional>
#include <span>

#include "properties/facts/claim.h"
#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kRealTimeOrder{
    .name = "real_time_order",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "an append that begins after another was acknowledged gets a higher position; a machine's "
        "appends, and those that a stream sends once, land in the order of the calls; under one "
        "coordinator no entry of a stream is overtaken; nothing is acknowledged above a position "
        "that is not chosen",
    .reference = "docs/internals/protocol.md 8.1, I15; Herlihy and Wing, Linearizability",
};

// This judge cannot fully check the order of an append whose outcome the client never found out.
// It notes the highest position that was acknowledged before the first attempt to append the value,
// and checks only that the value is chosen above that position.
class RealTimeOrder : public Judge {
 public:
  explicit RealTimeOrder(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

  // Reports the positions of the acknowledged appends of one client's stream, in the order of the
  // calls.
  void streamed(std::span<const Position> positions);

 private:
  // An append or truncate that is in progress, or whose value may still be chosen.
  struct Call {
    // The highest position that had been acknowledged when the call began, if there was one.
    std::optional<Claim> floor;
    // The number of this call among the calls made on its node, counted from 1.
    std::uint64_t number = 0;
    // True for an append that repeats the value and idempotency key of an earlier append.
    bool again = false;
  };

  // Among the acknowledged calls of one node, the call with the highest position.
  struct Latest {
    std::uint64_t number = 0;
    Position position;
    std::uint64_t seq = 0;
  };

  void called(const Event& e);
  void returned(const Event& e);
  void check_node_order(const Event& e, const Call& call, Position p);

  std::optional<Claim> acknowledged_;
  FlatMap<Call> calls_;  // Indexed by operation id.
  // `Call::floor` of the first append of each value, by the value's digest.
  FlatMap<std::optional<Claim>> floors_;
  std::array<std::uint64_t, 256> numbers_{};         // The number of calls so far, by node id.
  std::array<std::optional<Latest>, 256> latest_{};  // Indexed by node id.
};

}  // namespace holdfast::properties
