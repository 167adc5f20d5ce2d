#pragma once

#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kDurability{
    .name = "durability",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "an acknowledged entry is chosen at its position before the acknowledgement, no node ever "
        "learns another value there, and a copy exists at the end of the run",
    .reference = "docs/internals/proofs.md 5, I13",
};

// A copy is left if a member has learned the position, or voted for the value and was not wiped.
//
// Cannot see: the disks.  A copy that it counts may be gone until that member starts again and
// monotonic notices.  Whether the value can be read is for no_holes and history.
class Durability : public Judge {
 public:
  explicit Durability(const Bench& bench);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;
  void forget_below(Position p) override;
  void finish() override;

 private:
  struct Acknowledged {
    bool known = false;
    std::uint64_t op = 0;
    std::uint64_t digest = 0;
    std::uint64_t seq = 0;
  };

  void acknowledged(const Event& e);
  void compare(const Event& e, Position p, ValueName value);
  bool survives(Position p, const Acknowledged& ack) const;

  FlatMap<std::uint64_t> called_;  // op -> digest
  PositionWindow<Acknowledged> acks_;
};

}  // namespace holdfast::properties
