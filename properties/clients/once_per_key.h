#pragma once

// This judge checks that appends with the same idempotency key produce only one entry.

#include <cstdint>
#include <optional>

#include "protocol/model/action.h"

#include "properties/facts/claim.h"
#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kOncePerKey{
    .name = "once_per_key",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "entries with one idempotency key are chosen at one position only, and every append with "
        "that key is told this position, unless an attempt lacked `after` and the first entry was "
        "truncated or lies more than key_positions below",
    .reference = "docs/internals/proofs.md 8, I20",
};

// This judge ignores appends for which the client gave no key.  It compares the numeric keys that
// events report.  If a client computes such a key from a byte string, the judge does not check that
// computation.
class OncePerKey : public Judge {
 public:
  explicit OncePerKey(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

  // Reports a call with this key.  As long as every reported call sends `after`, the key must never
  // be at two positions.
  enum class Protection : std::uint8_t { kNotReported, kAfter, kWindow };
  void protect(const IdempotencyKey& key, Protection protection);

 private:
  // The hash of an idempotency key; 0 means no key.
  using Key = std::uint64_t;

  void place(const Event& e, Key key, Position p);

  FlatMap<Key> keys_;                     // The key of each appended value, by the value's digest.
  FlatMap<Key> pending_;                  // The key of each append in progress, by operation id.
  FlatMap<std::optional<Claim>> places_;  // The highest position seen for each key.
  FlatMap<Protection> protections_;       // The weakest protection of any call with each key.
};

}  // namespace holdfast::properties
