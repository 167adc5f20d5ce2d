#pragma once

// A model of two-phase commit, used to calibrate the model checker.  It follows Gray and Lamport,
// "Consensus on Transaction Commit", 2006, section 3.  The single transaction manager may abort
// spontaneously, and so may each resource manager until it is prepared.  Sent messages form a set
// that only grows.

#include <cstdint>
#include <vector>

#include "sim/explore/state_space.h"

namespace holdfast::scenarios {

class TwoPhaseCommit : public explore::StateSpace {
 public:
  enum class Symmetry : std::uint8_t { kNone, kManagers };

  TwoPhaseCommit(std::uint32_t managers, Symmetry symmetry)
      : managers_(managers),
        symmetry_(symmetry) {}

  void initial(explore::Transitions& out) override;
  void successors(explore::Words state, explore::Transitions& out) override;
  explore::Fingerprint fingerprint(explore::Words state) override;
  std::string violation(explore::Words state) override;

 private:
  std::uint32_t managers_;
  Symmetry symmetry_;
  std::vector<std::uint32_t> next_;
};

}  // namespace holdfast::scenarios
