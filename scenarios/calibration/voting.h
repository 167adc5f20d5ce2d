#pragma once

// An executable version of Lamport's specification Voting, the abstract core of all Paxos
// algorithms.  Acceptors vote for values in numbered ballots, and a value is chosen when a quorum
// has voted for it in one ballot.  The original is the module Voting in the folders Paxos and
// PaxosHowToWinATuringAward of github.com/tlaplus/Examples.
//
// The specification states exactly which votes are safe, however an implementation arrives at them.
// It rejects the first unsafe vote with a reason, long before two different values are chosen.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::scenarios {

class Voting {
 public:
  using Acceptor = std::size_t;
  using Ballot = std::uint64_t;
  using Value = std::uint64_t;

  // Every majority of the acceptors is a quorum.  Requires: 1 <= acceptors <= 16.
  explicit Voting(std::size_t acceptors);

  // raise() and vote() perform their action and return nullopt if the specification allows it.
  // Otherwise they change nothing and return the reason.

  // The action IncreaseMaxBal: the acceptor promises never to vote in a ballot below `ballot`.
  std::optional<std::string> raise(Acceptor acceptor, Ballot ballot);

  // The action VoteFor: the acceptor votes for `value` in `ballot`.
  std::optional<std::string> vote(Acceptor acceptor, Ballot ballot, Value value);

  // The predicate ShowsSafeAt, as a count.  It returns the number of ways in which votes and
  // promises prove that no ballot below `ballot` can choose a value other than `value`.
  //
  // The result is a sum over the minimal quorums whose members have all promised `ballot` or a
  // higher one.  A quorum adds 1 if none of its members has voted below `ballot`.  Otherwise, let b
  // be the highest ballot below `ballot` in which one of them voted.  The quorum then adds 1 for
  // each member that voted for `value` in b.
  std::size_t ways_to_show(Ballot ballot, Value value) const;

  std::size_t acceptors() const { return acceptors_.size(); }

  // Returns the lowest ballot in which the acceptor may still vote, or nullopt if there is no
  // limit.
  std::optional<Ballot> max_ballot(Acceptor acceptor) const;

  // Returns the value that the acceptor voted for in each ballot.
  const std::map<Ballot, Value>& votes(Acceptor acceptor) const;

  // Returns the values for which a quorum has voted in one ballot.  More than one value would be a
  // disagreement, which the rules above make impossible.
  std::vector<Value> chosen() const;

 private:
  using Quorum = std::uint32_t;  // A set of acceptors, with one bit for each.

  struct State {
    std::optional<Ballot> max_ballot;
    std::map<Ballot, Value> votes;
  };

  std::size_t witnesses(Quorum quorum, Ballot ballot, Value value) const;

  std::vector<State> acceptors_;
  std::vector<Quorum> quorums_;  // All minimal majorities.
};

}  // namespace holdfast::scenarios
