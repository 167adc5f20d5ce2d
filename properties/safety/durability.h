#pragma once

// This judge checks that an entry acknowledged to a client is never lost or replaced.

#include <map>
#include <set>

#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kDurability{
    .name = "durability",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "an acknowledged entry is chosen at its position before the acknowledgement, no member "
        "ever learns another value there, and a copy exists at the end of the run",
    .reference = "docs/internals/proofs.md 5, I13",
};

// An entry counts as surviving if a member has learned that it is chosen, or if a member voted for
// its value and has not lost its disk since.
//
// This judge does not inspect disks.  It may count a copy that is in fact lost; the judge in
// monotonic.h detects that when the member next starts.  The judges in
// properties/liveness/no_holes.h and properties/clients/history.h check that the value can be read.
class Durability : public Judge {
 public:
  explicit Durability(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;
  void forget_below(Position p) override;
  void finish() override;

  // Call this before on_wipe() if `node` gives up its stored state because its files are damaged.
  // The member keeps its damaged files for a rescue, so their entries count as copies until it
  // votes again.  The judge `backups` checks that a rescue finds those entries, or says that some
  // may be missing.
  void on_files_set_aside(NodeId node);

  // A member whose disk was really damaged has lost these positions, maybe their last copies.
  void on_destroyed(Interval lost) { destroyed_.add(lost.first, lost.last); }

 private:
  struct DamagedFiles {
    std::uint64_t disks_lost = 0;
    std::set<Position> learned{};
  };

  struct Acknowledged {
    bool known = false;
    std::uint64_t op = 0;
    std::uint64_t digest = 0;
    std::uint64_t seq = 0;
  };

  void acknowledged(const Event& e);
  void compare(const Event& e, Position p, ValueName value);
  bool survives(Position p, const Acknowledged& ack) const;

  FlatMap<std::uint64_t> called_;  // The value's digest for each operation, by operation id.
  PositionWindow<Acknowledged> acks_;
  std::map<NodeId, DamagedFiles> set_aside_;
  IntervalSet destroyed_;
};

}  // namespace holdfast::properties
