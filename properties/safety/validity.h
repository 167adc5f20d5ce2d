#pragma once

// This judge checks that every value in the log was requested by a client or is a no-op.

#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kValidity{
    .name = "validity",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .beyond = Beyond::kHolds,
    .statement =
        "every value that is proposed, chosen or learned is a NOP or exactly what a client "
        "requested earlier; a tombstone is never proposed",
    .reference = "Paxos Made Simple 2.1 (only a value that has been proposed may be chosen)",
};

// Values are compared by their 64-bit digests, so this judge cannot detect a different value with
// the same digest.  It does not check positions that were already on a node's disk when the run
// began.
class Validity : public Judge {
 public:
  explicit Validity(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

 private:
  void check(const Event& e, Position p, ValueName value);
  void check_learned(const Event& e);
  bool asked(ValueName value);

  // The type of each requested value, by digest.  An append and a truncate never have the same
  // digest, whatever their bytes.
  FlatMap<ValueType> asked_;
};

}  // namespace holdfast::properties
