#pragma once

// Works out from the events of a run which member must have heard of which other member's votes.
// It asks no member what it remembers.

#include <cstdint>
#include <map>
#include <utility>

#include "protocol/replica/log_image.h"

#include "sim/world.h"

namespace holdfast::scenarios {

class HeardVotes {
 public:
  // `life` is how often the event's node has booted, and `quorum` is the quorum of its list.
  void on_event(const sim::TraceEvent& event, std::uint64_t life, std::size_t quorum);

  // Call when the disk of `voter` is lost or replaced.
  void forget(NodeId voter);

  // Call when the disk of `voter` is copied; `log` has at least the records of that disk.
  // Proposals are numbered in the order in which they are made.  Returns a number such that the
  // copy has no vote for any proposal with a higher number.
  std::uint64_t on_copy(NodeId voter, const LogImage& log);

  // True if `witness`, during its boot number `life`, has heard that `voter` voted for a proposal
  // with a number above `since`.
  bool has_heard(NodeId witness, std::uint64_t life, NodeId voter, std::uint64_t since) const;

 private:
  struct Proposal {
    std::uint64_t number = 0;
    NodeId proposer;
    // The latest proposal for which the proposer had voted when it made this one.
    std::uint64_t voted_before = 0;
    sim::NodeSet voters{};
    // If a member's disk was copied before it voted for this proposal, the copy lacks that vote.
    // So for this member the proposal gets a higher number, as if it had been made after the copy.
    std::map<NodeId, std::uint64_t> later{};

    std::uint64_t number_for(NodeId voter) const {
      return later.contains(voter) ? later.at(voter) : number;
    }
  };

  std::uint64_t proposals_ = 0;
  // The recent proposals, by ballot and position.
  std::map<std::pair<std::uint64_t, std::uint64_t>, Proposal> recent_;
  std::map<NodeId, std::uint64_t> voted_;
  // For each voter and witness: the witness's boot number, and the number of the latest proposal
  // for which it has heard of the voter's vote.
  std::map<std::pair<NodeId, NodeId>, std::pair<std::uint64_t, std::uint64_t>> heard_;
};

}  // namespace holdfast::scenarios
