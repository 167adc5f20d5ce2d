#include "scenarios/cluster/copies/heard_votes.h"

#include <algorithm>

#include "protocol/model/events.h"

namespace holdfast::scenarios {

// A member has heard of a vote if it accepts a later proposal of the voter, or if it finds a value
// chosen that has no quorum without that vote.
void HeardVotes::on_event(const sim::TraceEvent& event, std::uint64_t life, std::size_t quorum) {
  constexpr std::size_t kRecentMax = 256;
  using enum EventKind;
  if (event.kind != kProposed && event.kind != kAccepted && event.kind != kChosen) return;
  const std::pair key(event.words.begin()[1], event.words.begin()[0]);
  if (event.kind == kProposed) {
    if (recent_.size() == kRecentMax) recent_.erase(recent_.begin());
    recent_.try_emplace(key, Proposal{++proposals_, event.node, voted_[event.node]});
    return;
  }
  const auto found = recent_.find(key);
  if (found == recent_.end()) return;
  Proposal& proposal = found->second;
  const auto hear = [&](NodeId voter, std::uint64_t number) {
    auto& heard = heard_[{voter, event.node}];
    heard = std::max(heard, std::pair(life, number));
  };
  if (event.kind == kAccepted) {
    // A vote is recorded as stored only if its proposal has no quorum yet.  A later voter may have
    // learned the chosen value already, and then answers without writing a vote.
    if (std::cmp_less(proposal.voters.size(), quorum))
      voted_[event.node] = std::max(voted_[event.node], proposal.number_for(event.node));
    proposal.voters = proposal.voters | sim::NodeSet::of(event.node);
    hear(proposal.proposer, proposal.voted_before);
  } else if (std::cmp_equal(proposal.voters.size(), quorum)) {
    for_each_node(proposal.voters, [&](NodeId voter) { hear(voter, proposal.number_for(voter)); });
  }
}

std::uint64_t HeardVotes::on_copy(NodeId voter, const LogImage& log) {
  for (auto& [key, proposal] : recent_) {
    const Position position{key.second};
    if (!proposal.voters.contains(voter) && log.missing(position) && !log.find(position))
      proposal.later[voter] = proposals_ + 1;
  }
  return proposals_++;
}

void HeardVotes::forget(NodeId voter) {
  recent_.clear();
  voted_.erase(voter);
  std::erase_if(heard_, [&](const auto& each) { return each.first.first == voter; });
}

bool HeardVotes::has_heard(NodeId witness,
                           std::uint64_t life,
                           NodeId voter,
                           std::uint64_t since) const {
  const auto heard = heard_.find({voter, witness});
  return heard != heard_.end() && heard->second > std::pair(life, since);
}

}  // namespace holdfast::scenarios
