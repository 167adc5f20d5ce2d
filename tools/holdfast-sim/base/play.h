#pragma once

// Plays (executes) the simulated run that a seed determines, and repeats the runs of some seeds to
// check that they are deterministic.

#include <cstdint>
#include <functional>
#include <optional>

#include "protocol/fiber/stack_pool.h"

#include "sim/determinism.h"

#include "scenarios/run.h"
#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/fresh.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// Selects which runs are repeated.
enum class Repeats : std::uint8_t {
  kNone,
  // Repeats 5% of the seeds in the same process, and a fifth of those also in a new process.  When
  // a user's service or state machine is tested, the whole 5% also run in a new process.  The seed
  // itself determines whether it is repeated.
  kSome,
  // Like kSome, but never uses a new process.  For programs that have no `replay` command.
  kSomeHere,
};

// Returns kSome if the program of `subject` can repeat a run in a new process, or else kSomeHere.
Repeats repeats_of(const scenarios::Subject& subject);

class Player {
 public:
  // Callbacks through which the caller follows a run.  Each of them is optional.
  struct Hooks {
    // Polled during the run.  If it returns true, the run ends.
    std::function<bool()> interrupted;
    // Called after the plan (the settings, faults and operations of the run) has been generated,
    // just before the run begins.
    std::function<void()> begins_run;
    // Called when a judge, which checks a property during the run, first reports a violation; the
    // run continues.  See scenarios::RunHooks.
    std::function<void(const std::vector<properties::Violation>&)> at_violation;
  };

  // The function that plays a plan.  It is scenarios::run, except in tests of the determinism
  // check.
  using Run = std::function<scenarios::RunResult(
      const scenarios::RunPlan&, StackPool&, const scenarios::RunHooks&)>;

  Player(Choice choice, Repeats repeats, Run run = scenarios::run)
      : choice_(std::move(choice)),
        repeats_(repeats),
        run_(std::move(run)) {}

  SeedRecord play(std::uint64_t seed, const Hooks& hooks);

  // Plays `plan` again, of which `record` has the first run, and sets `record.divergence` if the
  // runs differ.  Unless `fresh` is nullopt, a new process plays it too.
  void play_again(const scenarios::RunPlan& plan,
                  const std::optional<FreshRun>& fresh,
                  const Hooks& hooks,
                  SeedRecord& record);

 private:
  void repeat(const scenarios::RunPlan& plan, const Hooks& hooks, SeedRecord& record);
  std::string explain(const scenarios::RunPlan& plan);
  std::string compare(const scenarios::RunPlan& plan, const sim::EventLog& log);
  std::string answers_of(const scenarios::RunPlan& plan);
  std::string repeat_afresh(const scenarios::RunPlan& plan,
                            const FreshRun& fresh,
                            const SeedRecord& record);

  Choice choice_;
  Repeats repeats_;
  Run run_;
  StackPool stacks_;
};

}  // namespace holdfast::tools
