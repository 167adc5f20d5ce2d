#pragma once

// This judge checks that two health reports say correctly whether appends work.  The reports are
// the cluster's status, as an operator sees it, and the readiness probe of the coordinator (the
// leader).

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
    .reference = "docs/internals/default-run.md, Clients",
};

// In the simulation, one client alternates between appending and asking for the status.  The result
// of each such round is passed to look().
//
// The judge does not apply:
// - to runs without simulated clients;
// - for the time given to allow(), after a fault or other change to the cluster begins or ends;
// - while any machine, disk or link is slow or unreliable, as opposed to completely down;
// - while there is a running member that the client cannot reach.
class Truthful : public Judge {
 public:
  // The result of one round, in which the client appended and asked for the status.
  struct Turn {
    bool acknowledged = false;
    bool status_says_yes = false;
    bool coordinator_is_ready = false;
  };

  explicit Truthful(const JudgeContext& context) : Judge(kTruthful, {}, context) {}

  void allow(std::int64_t bound_ns) { bound_ns_ = bound_ns; }

  // Forgets the wrong answers seen so far.  Call it when the judge does not apply, or the cluster
  // has changed.
  void excuse() { status_ = readiness_ = std::nullopt; }

  // Checks the result of one round.  Requires: allow() was called.
  void look(std::int64_t now_ns, const Turn& turn);

  void on_event(const Event&) override {}

 private:
  // A series of consecutive rounds in which the status, or the readiness, gave the same wrong
  // answer.
  struct WrongStreak {
    bool says_yes = false;
    std::int64_t since_ns = 0;
  };

  void compare(std::string_view view,
               std::optional<WrongStreak>& untruth,
               const WrongStreak& now,
               bool acknowledged);

  std::int64_t bound_ns_ = 0;
  std::optional<WrongStreak> status_;
  std::optional<WrongStreak> readiness_;
};

}  // namespace holdfast::properties
