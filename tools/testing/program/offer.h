#pragma once

// A user's simulations, in place of our scenarios.

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "scenarios/catalog/catalog.h"
#include "tools/testing/machines/simulated.h"

namespace holdfast::tools {

// While it lives, the simulator's commands know these simulations and no others.
class Offer {
 public:
  // The definitions outlive it.  The error names the first thing wrong with them.
  static tl::expected<std::unique_ptr<Offer>, std::string> of(
      std::span<const testing::Definition* const> definitions);

  const std::deque<testing::Simulated>& simulations() const { return simulations_; }

 private:
  std::deque<testing::Simulated> simulations_;
  std::vector<scenarios::Scenario> scenarios_;
  std::unique_ptr<scenarios::OwnScenarios> own_;
};

}  // namespace holdfast::tools
