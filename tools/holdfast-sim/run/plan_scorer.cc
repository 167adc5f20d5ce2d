#include "tools/holdfast-sim/run/plan_scorer.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <numeric>
#include <string>
#include <variant>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "sim/plan/knobs.h"
#include "sim/plan/text.h"

namespace holdfast::tools {
namespace {

constexpr std::size_t kRulesMax = 40;
// A rule adds to a run's predicted score if one feature of its plan exceeds a threshold.  A rule is
// kept only if it reduces the sum of squared errors by more than this many times their mean.  Among
// several hundred features, chance alone reaches that level only occasionally.
constexpr std::int64_t kEvidence = 10;
// A threshold on a feature must have at least this many training examples on each side.
constexpr std::int64_t kSideMin = 10;
constexpr std::size_t kRoles = 4;
// This is the size of the array that counts a plan's operations by kind.  It exceeds the number of
// kinds, to leave room for new ones.
constexpr std::size_t kOperationKinds = 48;

// Turns a setting's value into a number that can be compared with a threshold.  A name becomes its
// hash, whose order has no meaning but still lets a threshold separate different names.
std::int64_t number_in(const std::string& value) {
  if (const auto time = sim::parse_duration(value)) return time->ns();
  std::int64_t number = 0;
  const auto read = std::from_chars(value.data(), value.data() + value.size(), number);
  return read.ec == std::errc() ? number : static_cast<std::int64_t>(hash_bytes(value) >> 1);
}

struct Split {
  std::int64_t explains = 0;
  std::size_t trait = 0;
  std::int64_t above = 0;
  // `difference` is the mean score above the threshold minus the mean score below it.
  std::int64_t difference = 0;
};

// A Fit holds the residual (the still unexplained score) of each training example, and the examples
// sorted by each feature.
class Fit {
 public:
  explicit Fit(std::span<const PlanScorer::TrainingExample> lessons) : lessons_(lessons) {
    for (const PlanScorer::TrainingExample& lesson : lessons)
      rest_.push_back(lesson.worth);
    for (std::size_t trait = 0; trait < lessons.front().traits->size(); ++trait) {
      auto& order = orders_.emplace_back();
      for (std::size_t i = 0; i < lessons.size(); ++i)
        order.emplace_back((*lessons[i].traits)[trait], i);
      std::ranges::sort(order);
      if (order.front().first == order.back().first) order.clear();
    }
  }

  // Returns the feature and threshold that reduce the squared error of the predicted scores most,
  // or an empty Split if that reduction could be chance (kEvidence).
  Split best() {
    const std::int64_t count = std::ssize(rest_);
    const std::int64_t mean = std::reduce(rest_.begin(), rest_.end()) / count;
    std::int64_t squares = 0;
    for (std::int64_t& rest : rest_) {
      rest -= mean;
      squares += rest * rest;
    }
    Split best;
    for (std::size_t trait = 0; trait < orders_.size(); ++trait)
      if (const Split split = best_of(trait); split.explains > best.explains) best = split;
    return best.explains > kEvidence * (squares / count) ? best : Split();
  }

  void explain(const Split& split, std::int64_t adds) {
    for (std::size_t i = 0; i < rest_.size(); ++i)
      if ((*lessons_[i].traits)[split.trait] > split.above) rest_[i] -= adds;
  }

 private:
  // Finds the best threshold for one feature.  The residuals add up to about 0, so the sum above a
  // threshold is the negated sum below it.
  Split best_of(std::size_t trait) const {
    const auto& order = orders_[trait];
    const std::int64_t count = std::ssize(order);
    Split best;
    std::int64_t sum = 0;
    for (std::int64_t lower = 1; lower + kSideMin <= count; ++lower) {
      const auto& [value, lesson] = order[static_cast<std::size_t>(lower - 1)];
      sum += rest_[lesson];
      if (lower < kSideMin || value == order[static_cast<std::size_t>(lower)].first) continue;
      const std::int64_t difference = -sum * count / (lower * (count - lower));
      if (const std::int64_t explains = -sum * difference; explains > best.explains) {
        best = {.explains = explains, .trait = trait, .above = value, .difference = difference};
      }
    }
    return best;
  }

  std::span<const PlanScorer::TrainingExample> lessons_;
  std::vector<std::int64_t> rest_;
  // `orders_` has an empty list for a feature that has the same value in all examples.
  std::vector<std::vector<std::pair<std::int64_t, std::size_t>>> orders_;
};

}  // namespace

PlanFeatures traits_of(const scenarios::RunPlan& plan) {
  PlanFeatures traits;
  sim::visit_knobs(plan.world, [&](const sim::Knob& knob, const auto& field) {
    if (knob.unit != sim::KnobUnit::kSeed) traits.push_back(sim::load_knob(field));
  });
  for (const auto& [name, value] : list_options(plan.cluster))
    traits.push_back(number_in(value));
  std::array<std::int64_t, sim::kFaultKindCount> faults{};
  std::array<std::int64_t, sim::kFaultClassCount> classes{};
  std::array<std::int64_t, kRoles> aims{};
  for (const sim::Fault& fault : plan.faults) {
    ++faults[sim::catalogue_index(fault.kind)];
    ++classes[static_cast<std::size_t>(sim::info(fault.kind).fault_class)];
    if (const auto* role = std::get_if<sim::Role>(&fault.target)) {
      ++aims.at(static_cast<std::size_t>(*role));
    }
  }
  std::array<std::int64_t, kOperationKinds> operations{};
  for (const scenarios::Operation& operation : plan.operations)
    ++operations.at(static_cast<std::size_t>(operation.kind));
  traits.insert(traits.end(), faults.begin(), faults.end());
  traits.insert(traits.end(), classes.begin(), classes.end());
  traits.insert(traits.end(), aims.begin(), aims.end());
  traits.insert(traits.end(), operations.begin(), operations.end());
  traits.push_back(std::ssize(plan.faults));
  traits.push_back(std::ssize(plan.operations));
  return traits;
}

PlanScorer::PlanScorer(std::span<const TrainingExample> lessons) {
  HOLDFAST_REQUIRE(lessons.size() <= kLessonsMax, lessons.size());
  if (lessons.empty()) return;
  Fit fit(lessons);
  while (rules_.size() < kRulesMax) {
    const Split split = fit.best();
    // The new rule predicts only half of the difference in mean score between the two sides of its
    // threshold, so that later rules on correlated features can account for the rest.
    const std::int64_t adds = split.difference / 2;
    if (adds == 0) return;
    fit.explain(split, adds);
    rules_.push_back({.trait = split.trait, .above = split.above, .adds = adds});
  }
}

std::int64_t PlanScorer::worth(const PlanFeatures& traits) const {
  std::int64_t sum = 0;
  for (const Rule& rule : rules_)
    if (traits[rule.trait] > rule.above) sum += rule.adds;
  return sum;
}

}  // namespace holdfast::tools
