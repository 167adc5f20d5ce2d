#pragma once

// Lamport's TLA+ specifications of consensus, as state spaces for calibrating the model checker.

#include <cstdint>
#include <vector>

#include "sim/explore/state_space.h"

namespace holdfast::scenarios {

// The parameters of a model.  Ballots range from 0 to ballots - 1, and every majority of the
// acceptors is a quorum.
struct ConsensusModel {
  std::uint32_t acceptors = 3;
  std::uint32_t values = 2;
  std::uint32_t ballots = 2;
  // If true, states that differ only by a permutation of acceptors or of values count as one state.
  bool symmetric = false;
};

// A permutation of the acceptors and of the values.  renamings_of() returns all of them, starting
// with the identity.
struct Renaming {
  std::vector<std::uint32_t> acceptors;
  std::vector<std::uint32_t> values;
};

std::vector<Renaming> renamings_of(const ConsensusModel& model);

// The state space of the TLA+ module Voting (see voting.h).
class VotingSpace : public explore::StateSpace {
 public:
  explicit VotingSpace(const ConsensusModel& model);

  void initial(explore::Transitions& out) override;
  void successors(explore::Words state, explore::Transitions& out) override;
  explore::Fingerprint fingerprint(explore::Words state) override;
  std::string violation(explore::Words state) override;

 private:
  ConsensusModel model_;
  std::vector<Renaming> renamings_;
};

// The state space of the TLA+ module Paxos, which adds a growing set of messages to Voting.  As in
// the model checker TLC, a transition is counted once for each way the specification allows it.
class PaxosSpace : public explore::StateSpace {
 public:
  explicit PaxosSpace(const ConsensusModel& model);

  void initial(explore::Transitions& out) override;
  void successors(explore::Words state, explore::Transitions& out) override;
  explore::Fingerprint fingerprint(explore::Words state) override;
  std::string violation(explore::Words state) override;

 private:
  ConsensusModel model_;
  std::vector<Renaming> renamings_;
};

}  // namespace holdfast::scenarios
