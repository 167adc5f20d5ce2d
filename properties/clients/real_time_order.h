#pragma once

#include <array>
#include <optional>

#include "properties/facts/claim.h"
#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kRealTimeOrder{
    .name = "real_time_order",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "an append that begins after another was acknowledged gets a higher position; a node's "
        "appends land in the order of the calls; nothing is acknowledged above a position that is "
        "not chosen",
    .reference = "docs/internals/protocol.md 8.1, I15; Herlihy and Wing, Linearizability",
};

// Cannot see: the order of operations whose outcome is unknown, except that their value is chosen
// above everything acknowledged before the first call with it.
class RealTimeOrder : public Judge {
 public:
  explicit RealTimeOrder(const Bench& bench);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

 private:
  // A call under way, or one whose value may yet be chosen.
  struct Call {
    // The highest position acknowledged when it began; none below all.
    std::optional<Claim> floor;
    // Counts the calls of the node.
    std::uint64_t number = 0;
    // An append under a key that was appended before.
    bool again = false;
  };

  // The acknowledged call of a node that landed highest.
  struct Latest {
    std::uint64_t number = 0;
    Position position;
    std::uint64_t seq = 0;
  };

  void called(const Event& e);
  void returned(const Event& e);
  void check_node_order(const Event& e, const Call& call, Position p);

  std::optional<Claim> acknowledged_;
  FlatMap<Call> calls_;                              // by op
  FlatMap<std::optional<Claim>> floors_;             // by digest: the floor of the first call
  std::array<std::uint64_t, 256> numbers_{};         // by node
  std::array<std::optional<Latest>, 256> latest_{};  // by node
};

}  // namespace holdfast::properties
