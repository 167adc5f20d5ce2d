#pragma once

#include <cstdint>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kAvailable{
    .name = "available",
    .modality = Modality::kEventually,
    .order = Order::kTotal,
    .failure = FailureClass::kLiveness,
    .statement =
        "while a quorum of members has working disks with free space and links to each other, and "
        "a client reaches them, an append is acknowledged within a bound",
    .reference = "docs/test/simulator.md, Clients",
};

// The runner keeps a client appending, and says at short intervals whether the conditions hold.
//
// Does not apply: without simulated clients; until nothing has begun or ended for the bound; while
// any machine, disk or link is slow or faulty rather than gone; while the client cannot reach the
// coordinator, since members do not pass appends on.
class Available : public Judge {
 public:
  explicit Available(const Bench& bench) : Judge(kAvailable, {EventKind::kAppendReturned}, bench) {}

  void allow(std::int64_t bound_ns) { bound_ns_ = bound_ns; }

  // The conditions do not hold now, or something has changed.
  void excuse(std::int64_t now_ns) { since_ns_ = now_ns; }

  // They hold.  Requires: allow() was called.
  void look(std::int64_t now_ns);

  void on_event(const Event& e) override;

 private:
  std::int64_t bound_ns_ = 0;
  // The last acknowledgement or excuse.
  std::int64_t since_ns_ = 0;
};

}  // namespace holdfast::properties
