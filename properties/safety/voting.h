#pragma once

// This judge checks that every vote is safe, as defined by Lamport's TLA+ specification Voting.

#include <cstdint>
#include <string>
#include <vector>

#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kVoting{
    .name = "voting",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .beyond = Beyond::kNotPromised,
    .statement =
        "when a member votes for a value, no other value was or can be chosen at a lower ballot: "
        "the members refine Lamport's Voting",
    .reference = "SafeAt and NoneOtherChoosableAt of the module Voting (tlaplus/Examples, Paxos)",
};

// Maps the members' events to the actions of the specification: a promise is IncreaseMaxBal, and
// accepting a value is VoteFor.  A member is assumed to be able to cast any vote that its promises
// do not forbid.  An unsafe vote is therefore detected when it is cast, long before two members
// learn different values.
//
// A vote still counts after its disk is lost, because a proposer may have counted it.  A member
// that loses its disk comes back with a higher incarnation number.  Its old vote cannot form a
// quorum with a vote that another member cast after it heard of the higher number.  When the member
// starts to vote again, only the promises on its new disk bind it.  All earlier votes are therefore
// checked again at that point.
//
// This judge cannot see a promise that exists only in memory and was never reported.  Nor can it
// detect a bug in the protocol as long as the resulting votes happen to be safe.
class Voting : public Judge {
 public:
  explicit Voting(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_wipe(NodeId node) override;
  void forget_below(Position p) override;

 private:
  // A member's promise for one position.  `disks_lost` identifies the disk that held the promise.
  struct Promise {
    Ballot ballot;
    std::uint64_t disks_lost = 0;
  };

  struct Acceptor {
    // The promise for all positions that have no promise of their own.
    Ballot promised;
    // At the end of an election, the candidate asks the members to repeat their promise
    // (PromiseRequest::settles in protocol/model/messages.h).  This is the highest ballot for which
    // the member did so.  It is a promise for all positions, including those that have a promise of
    // their own.
    Ballot settled;
    // The members' incarnations as stored on this member's disk, by index; empty if none are
    // stored.
    std::vector<Incarnation> known;
  };

  // The first vote for a value at a ballot.
  struct FirstVote {
    Ballot ballot;
    std::uint64_t digest = 0;
    std::uint64_t seq = 0;
  };

  struct FirstVotes {
    FirstVote first;
    std::vector<FirstVote> more;
  };

  void note_first(const Event& e, const Vote& vote);
  // Cites the first vote of `tally`, as in " (first vote: #29)".  Returns an empty string if that
  // vote is `e` or was cast before the run.
  std::string first_vote_text(const Event& e, Position p, const Tally& tally) const;

  void promise(std::size_t member, Position p, Ballot ballot);
  Ballot promised(std::size_t member, Position p) const;
  void vouched(std::size_t member, const Event& e);
  void adopted(std::size_t member);
  void store(std::size_t member, std::size_t of, Incarnation incarnation);
  void accepted(const Event& e, std::size_t member);
  void started_to_vote(const Event& e);

  void check(const Event& e, Position p, const ChosenSlot& slot, const Tally& vote);
  // Returns true if `votes`, together with the members that can still vote at `ballot`, could form
  // a quorum.  `votes` is null if no member has voted at that ballot yet.
  bool can_be_chosen(Position p, const ChosenSlot& slot, Ballot ballot, const Tally* votes) const;
  bool can_be_chosen_under(std::uint64_t version,
                           Position p,
                           const ChosenSlot& slot,
                           Ballot ballot,
                           const Tally* votes) const;
  bool can_vote(std::size_t member, Position p, const ChosenSlot& slot, Ballot ballot) const;
  Voter present_voter(std::size_t member) const;

  const ReplicaView& replica(std::size_t member) const {
    return facts().replica(facts().members().ids[member]);
  }

  std::vector<Acceptor> acceptors_;
  // The promises for each position, by member index.  The vector is empty if no member has reported
  // a promise for the position.
  PositionWindow<std::vector<Promise>> spots_;
  PositionWindow<FirstVotes> first_votes_;
};

}  // namespace holdfast::properties
