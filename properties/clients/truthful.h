#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kTruthful{
    .name = "truthful",
    .modality = Modality::kEventually,
    .order = Order::kTotal,
    .failure = FailureClass::kLiveness,
    .statement =
        "the status and the coordinator's readiness report correctly whether appends work, except "
        "for a bounded time",
    .reference = "docs/test/simulator.md, Clients",
};

// The runner has a client append and ask for the status in turns.
//
// Does not apply: without simulated clients; until nothing has begun or ended for the bound; while
// any machine, disk or link is slow or faulty rather than gone; while the client cannot reach a
// member that runs.
class Truthful : public Judge {
 public:
  // One turn of that client.
  struct Turn {
    bool acknowledged = false;
    bool status_says_yes = false;
    bool coordinator_is_ready = false;
  };

  explicit Truthful(const Bench& bench) : Judge(kTruthful, {}, bench) {}

  void allow(std::int64_t bound_ns) { bound_ns_ = bound_ns; }

  // The conditions do not hold now, or something has changed.
  void excuse() { status_ = readiness_ = std::nullopt; }

  // Requires: allow() was called.
  void look(std::int64_t now_ns, const Turn& turn);

  void on_event(const Event&) override {}

 private:
  // Turns in a row in which a view was wrong in the same way.
  struct Untruth {
    bool says_yes = false;
    std::int64_t since_ns = 0;
  };

  void compare(std::string_view view,
               std::optional<Untruth>& untruth,
               const Untruth& now,
               bool acknowledged);

  std::int64_t bound_ns_ = 0;
  std::optional<Untruth> status_;
  std::optional<Untruth> readiness_;
};

}  // namespace holdfast::properties
