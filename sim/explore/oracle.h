#pragma once

// The oracle checks properties for the model checker.  It sees the events that all nodes record
// with their tracers.  Its memory is part of every explored state, so it should remember as little
// as possible.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explore/life.h"

namespace holdfast::explore {

struct Observed {
  enum class What : std::uint8_t { kStep, kCrash, kWipe };

  Node node = 0;
  std::uint32_t life = 0;
  What what = What::kStep;
  // For kStep: the events that the node recorded.
  std::vector<Seen> seen;

  friend auto operator<=>(const Observed&, const Observed&) = default;
};

struct OracleState {
  // Everything that the oracle remembers, encoded as bytes.
  std::string memory;
  // Describes the violation that the latest observation revealed; empty if there is none.
  std::string violation;

  friend auto operator<=>(const OracleState&, const OracleState&) = default;
};

class Oracle {
 public:
  virtual ~Oracle() = default;

  virtual std::string start() const = 0;

  // Checks one observation, and returns the oracle's next state.  The result must depend only on
  // the arguments.
  virtual OracleState judge(const std::string& memory, const Observed& observed) const = 0;
};

}  // namespace holdfast::explore
