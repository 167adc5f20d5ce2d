#pragma once

// A small regression model that predicts a score for a plan (the settings, faults and operations of
// one simulated run).  It is trained on plans that have already been run.  guide.h uses it to pick
// the seeds that are most likely to reach given rare paths of the code.
//
// The model uses boosted decision stumps.  The score is a sum of rules such as "if the plan has
// more than three disk losses, add 100", and each rule is fitted to the error that the earlier
// rules leave.  All arithmetic is in integers, so that every machine learns the same model.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "scenarios/plan/run_plan.h"

namespace holdfast::tools {

// The feature vector of a plan.  Its length and order are the same for all plans.
using PlanFeatures = std::vector<std::int64_t>;

// Returns the features of a plan: its settings, and its number of faults and operations of each
// kind.  The seed is not a feature.
PlanFeatures traits_of(const scenarios::RunPlan& plan);

class PlanScorer {
 public:
  static constexpr std::int64_t kWorthMax = 1 << 16;
  static constexpr std::size_t kLessonsMax = 2000;

  struct TrainingExample {
    const PlanFeatures* traits = nullptr;
    // The score that this training example achieved, from 0 to kWorthMax.
    std::int64_t worth = 0;
  };

  // Creates an untrained model, which gives all plans the same score.
  PlanScorer() = default;

  // Trains a model on the examples `lessons`.  Differences that are small enough to be random get
  // no rule.  Requires: there are at most kLessonsMax examples.
  explicit PlanScorer(std::span<const TrainingExample> lessons);

  bool empty() const { return rules_.empty(); }

  // Returns the predicted score.  Scores are meaningful only in comparison with each other.
  std::int64_t worth(const PlanFeatures& traits) const;

 private:
  struct Rule {
    std::size_t trait = 0;
    std::int64_t above = 0;
    std::int64_t adds = 0;
  };

  std::vector<Rule> rules_;
};

}  // namespace holdfast::tools
