#pragma once

// This judge checks that no append enters the log more often than a client called it.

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
        "the value of an append is chosen at most once per call; an append or a truncation that "
        "failed is never chosen",
    .reference = "docs/internals/protocol.md 8.1, I12",
};

// A client may append the same value with the same idempotency key again, to retry after an unknown
// outcome.  The value may be chosen once for each such call.
//
// This judge cannot tell which of two calls with the same bytes and key produced an entry.  The
// judge in once_per_key.h checks that such calls produce only one entry.
//
// A truncation is allowed to be chosen any number of times, unless every call that asked for it has
// failed.  Retention (automatic truncation) makes no call, so a truncation that it could have made
// is treated like a call that has not failed.
class ExactlyOnce : public Judge {
 public:
  explicit ExactlyOnce(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;

  // Reports that a repeat with `after` has failed.  Such a failure speaks for the earlier attempts
  // too, so the value with this digest must not be in the log.
  void denied(std::uint64_t digest);

 private:
  struct Appended {
    bool is_truncation = false;
    std::uint32_t calls = 0;
    std::uint32_t failed = 0;
    std::uint32_t chosen = 0;
    Claim first;
    Claim latest;
    // The sequence number of the last event that reported a failed append of this value.
    std::uint64_t failed_seq = 0;
  };

  void check(const Event& e, std::uint64_t digest, const Appended& appended);

  // The value's digest for each append in progress, by operation id.
  FlatMap<std::uint64_t> pending_;
  FlatMap<Appended> appended_;  // Indexed by the value's digest.
};

}  // namespace holdfast::properties
