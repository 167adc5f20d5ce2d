#pragma once

// Plays (simulates) many plans in worker processes and reports which of them fail.  A plan lists
// the settings, faults and operations of one run.  The code that minimises, explains and compares
// runs is built on this class.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "scenarios/plan/shrink.h"
#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

class PlanRunner {
 public:
  struct Options {
    unsigned jobs = 1;
    // The time budget.  If set, no further plan is tried after this much real time.
    std::optional<Duration> budget;
    // Called about ten times a second while plans are played.
    std::function<void()> on_tick = [] {};
  };

  enum class Until : std::uint8_t {
    // Stops each run at its first violation of a property.
    kViolation,
    // Plays each run to its end.  For a failed run, the result (SeedRecord) also gets a hash of
    // each event (tools/holdfast-sim/base/trail.h), and its field `events` gets a readable
    // timeline (story.h).
    kEnd,
    // Like kViolation, and stores the run's trace in SeedRecord::telling, with one line per
    // protocol event.
    kViolationTold,
    // Like kViolationTold, but plays each run to its end.
    kEndTold,
  };

  explicit PlanRunner(const Options& options);

  std::int64_t real_ns() const;

  std::uint64_t runs() const { return runs_; }

  // Returns true if the time budget is used up or the user has pressed Ctrl-C.
  bool stopped() const;

  // Lets the time budget end `left` from now, unless it ends sooner.
  void limit(Duration left);

  // Plays one plan, regardless of the time budget.  Returns nullopt if the user pressed Ctrl-C.
  std::optional<SeedRecord> play(const scenarios::RunPlan& plan, Until until);

  // Plays the plans and returns their records in the same order.  Returns fewer records if
  // stopped() becomes true first.
  std::vector<SeedRecord> play_all(const std::vector<scenarios::RunPlan>& plans, Until until);

  // Returns the first of the candidate plans that fails with the failure `name`, or nullopt if none
  // was found.
  std::optional<scenarios::ShrinkHit> first_failing(const scenarios::ShrinkCandidates& candidates,
                                                    const FailureName& name);

 private:
  // Plays the candidates and passes their records to `take` in order, until `take` returns false or
  // `is_over` returns true.
  void play_each(const scenarios::ShrinkCandidates& candidates,
                 Until until,
                 const std::function<bool()>& is_over,
                 const std::function<bool(SeedRecord)>& take);

  Options options_;
  std::int64_t began_ns_;
  std::uint64_t runs_ = 0;
};

// Returns the time and event of the run's first violation.  Returns nullopt if the run had no
// violation, or if its process died before one.
std::optional<scenarios::FailurePoint> failure_point(const SeedRecord& record);

}  // namespace holdfast::tools
