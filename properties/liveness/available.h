#pragma once

// This judge checks that appends succeed while a quorum of members is healthy.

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
    .reference = "docs/internals/default-run.md, Clients",
};

// In the simulation, one client appends continuously.  At short intervals the simulation calls
// look() if this judge applies, and excuse() if it does not.
//
// The judge does not apply:
// - to runs without simulated clients;
// - for the time given to allow(), after a fault or other change to the cluster begins or ends;
// - while any machine, disk or link is slow or unreliable, as opposed to completely down;
// - while the client cannot reach a quorum of healthy, connected members;
// - while each such quorum lacks an entry that damage has taken from one of its members;
// - while the client cannot reach the leader, because members do not forward its appends.
class Available : public Judge {
 public:
  explicit Available(const JudgeContext& context)
      : Judge(kAvailable, {EventKind::kAppendReturned}, context) {}

  void allow(std::int64_t bound_ns) { bound_ns_ = bound_ns; }

  // Restarts the time allowed for the next acknowledged append.  Call it when the judge does not
  // apply, or the cluster has changed.
  void excuse(std::int64_t now_ns) { since_ns_ = now_ns; }

  // Reports a violation if no append was acknowledged within the allowed time.  Requires: allow()
  // was called.
  void look(std::int64_t now_ns);

  void on_event(const Event& e) override;

 private:
  std::int64_t bound_ns_ = 0;
  // The time of the last acknowledged append or the last call of excuse().
  std::int64_t since_ns_ = 0;
};

}  // namespace holdfast::properties
