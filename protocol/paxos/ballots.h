#pragma once

#include <cstdint>

#include "protocol/replica/replica.h"

namespace holdfast {

// Generates all Paxos ballots of a replica, both for elections and for Paxos at single positions
// (difference D4 in docs/internals/origins.md).
//
// Each ballot is generated once and used for one attempt; only a resent message repeats it.  A
// ballot's round (the counter in its high bits) is durable before the first message carries it.  To
// save disk writes, rounds are reserved in blocks, and after a restart the replica continues above
// the last reserved block.
class Ballots {
 public:
  Ballots(const NodeOptions& options, Replica& replica) : options_(options), replica_(replica) {}

  // Returns a ballot above every ballot that this replica has generated, has promised, or has seen
  // in a rejection.  May wait for the disk, so call it only from a fiber.
  Ballot next();

  // Ensures that the next generated ballot is above `ballot`.
  void observe(Ballot ballot);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

 private:
  const NodeOptions& options_;
  Replica& replica_;
  // The highest round that was generated or observed.
  std::uint64_t round_ = 0;
};

}  // namespace holdfast
