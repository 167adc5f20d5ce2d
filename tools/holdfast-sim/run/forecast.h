#pragma once

// What a plan is likely to be worth, learned from plans that were played.
//
// A forecast is a sum of rules such as "more than three wipes: so much more", each fitted to what
// those before it left unexplained (boosted stumps).  All of it is in integers, so that every
// machine learns the same.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "scenarios/plan/run_plan.h"

namespace holdfast::tools {

// Numbers that describe a plan; as many, and in the same order, for every plan.
using Traits = std::vector<std::int64_t>;

// Its settings, and how many faults and operations of each kind it has.  Not its seed.
Traits traits_of(const scenarios::RunPlan& plan);

class Forecast {
 public:
  static constexpr std::int64_t kWorthMax = 1 << 16;
  static constexpr std::size_t kLessonsMax = 2000;

  struct Lesson {
    const Traits* traits = nullptr;
    // 0 to kWorthMax.
    std::int64_t worth = 0;
  };

  // All plans are worth the same.
  Forecast() = default;

  // Has no rule for a difference that chance would explain.  Requires: kLessonsMax at most.
  explicit Forecast(std::span<const Lesson> lessons);

  bool empty() const { return rules_.empty(); }

  // Only comparisons mean anything.
  std::int64_t worth(const Traits& traits) const;

 private:
  struct Rule {
    std::size_t trait = 0;
    std::int64_t above = 0;
    std::int64_t adds = 0;
  };

  std::vector<Rule> rules_;
};

}  // namespace holdfast::tools
