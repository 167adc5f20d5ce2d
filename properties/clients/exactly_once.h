#pragma once

#include <optional>

#include "properties/facts/claim.h"
#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kExactlyOnce{
    .name = "exactly_once",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .beyond = Beyond::kHolds,
    .statement =
        "the value of an append is chosen at most once per call; an append that failed is never "
        "chosen",
    .reference = "docs/internals/protocol.md 8.1, I12",
};

// A client may append the same value under the same key again (a retry after an unknown outcome);
// each such call may be chosen once.
//
// Cannot see: which of two calls with equal bytes and one key an entry belongs to.  That they are
// one entry is for once_per_key.
class ExactlyOnce : public Judge {
 public:
  explicit ExactlyOnce(const Bench& bench);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

 private:
  struct Appended {
    std::uint32_t calls = 0;
    std::uint32_t failed = 0;
    std::uint32_t chosen = 0;
    Claim first;
    Claim latest;
    // The last event that said that it failed.
    std::uint64_t failed_seq = 0;
  };

  void check(const Event& e, std::uint64_t digest, const Appended& appended);

  FlatMap<std::uint64_t> pending_;  // op -> digest
  FlatMap<Appended> appended_;      // by digest
};

}  // namespace holdfast::properties
