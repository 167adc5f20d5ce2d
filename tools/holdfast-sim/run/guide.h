#pragma once

// Steers a campaign (a series of simulated runs, campaign.h) toward coverage points (markers on
// rare paths of the code) by choosing among seeds.  For a steered run, the guide looks at several
// consecutive seeds, and predicts from earlier runs which of them is most likely to reach the
// points.  It plays (runs) that seed and skips the others.  The run itself is not altered, so its
// seed replays it.
//
// The guide learns only between batches of runs, called stretches, and it then uses the results of
// the completed batches.  The chosen seeds therefore do not depend on the number of worker
// processes.

#include <cstdint>
#include <deque>
#include <string>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/run/plan_scorer.h"
#include "tools/holdfast-sim/run/targets.h"

namespace holdfast::tools {

// Says which runs of a campaign are steered, and toward which coverage points.
struct SteeringGoal {
  // The coverage points to steer toward.  If this set is empty, no run is steered.
  Targets targets;
  // The number of runs at the start that are not steered, and serve only as training data.
  std::uint64_t learning = 0;
  // After the training runs, runs are steered so that the steered ones make up 1 / `one_in` of all
  // runs so far.  The training runs count towards that total, so at first every run after them is
  // steered.
  std::uint64_t one_in = 1;
  // If true, a point is dropped from the targets as soon as one run has reached it.
  bool once = false;

  // Returns how many of the first `runs` runs are steered.
  std::uint64_t steered(std::uint64_t runs) const;
};

class Guide {
 public:
  // The number of consecutive seeds from which a steered run is chosen.
  static constexpr std::uint64_t kAmong = 16;
  // The number of runs that are needed before there is enough data to learn from.
  static constexpr std::uint64_t kLearning = 200;

  explicit Guide(Choice choice) : choice_(std::move(choice)) {}

  // Sets what to steer toward, and counts runs from 0 again.  What the guide has learned is kept.
  void set(SteeringGoal course);

  const SteeringGoal& course() const { return course_; }

  // Trains on the runs passed to note() so far.  Returns the number of runs that may be played
  // before this function must be called again.
  std::uint64_t begin_stretch();

  // Returns the lowest of the seeds among which run number `run` is chosen, in a campaign that
  // starts at the seed `first`.
  std::uint64_t first_seed_of(std::uint64_t run, std::uint64_t first) const;

  // Returns the seed to play for run number `run`.  For a steered run, this generates the plans
  // (settings, faults and operations) of all candidate seeds.
  std::uint64_t seed_of(std::uint64_t run, std::uint64_t first) const;

  // Records the result of a run.  Must be called for every run, in order.
  void note(const SeedRecord& record);

  // Returns how many of the runs recorded since set() were steered.
  std::uint64_t steered() const { return course_.steered(runs_); }

  // Returns a line for the report, such as "800 seeds were steered toward POINT: ...".
  std::string summary() const;

 private:
  struct Played {
    std::uint64_t seed = 0;
    std::uint64_t events = 0;
    scenarios::PointCounts points{};
    // The features of the run's plan, computed when they are first needed.
    PlanFeatures traits{};
  };

  // How many times a group of runs reached a target, and the total number of events of those runs.
  struct Yield {
    std::uint64_t reached = 0;
    std::uint64_t events = 0;
  };

  bool is_steered(std::uint64_t run) const;
  Targets within_sight() const;
  void learn();

  Choice choice_;
  SteeringGoal course_;
  // The targets of `course_` that have not been dropped.
  Targets wanted_;
  std::uint64_t runs_ = 0;
  // The most recent runs, at most PlanScorer::kLessonsMax of them.
  std::deque<Played> played_;
  PlanScorer forecast_;
  Yield plain_;
  Yield chosen_;
};

}  // namespace holdfast::tools
