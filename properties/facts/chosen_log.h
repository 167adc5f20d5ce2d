#pragma once

// Computes which value is chosen at each position of the log, by counting the members' votes
// independently of the protocol's code.
//
// A member that loses its disk comes back with a higher incarnation number.  A vote from the lost
// disk cannot form a quorum with a vote that another member cast after it heard of the higher
// number.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/env/byte_set.h"

#include "properties/facts/event.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

// The member that cast a vote (accepted a proposed value), and the disk that it had at the time.
struct Voter {
  // The member's index in the list of all members' ids (Members::ids in facts.h).
  std::size_t index = 0;
  // The incarnation of the data directory that holds the vote.
  Incarnation incarnation;
  // The incarnation of each member, by index, as this voter knew them when it first cast the vote.
  // Null if it knew of no lost disk.
  std::shared_ptr<const std::vector<Incarnation>> known;
  // The number of disks that this member had lost before the vote.
  std::uint64_t disks_lost = 0;
  // The version of the member list under which it voted.
  std::uint64_t version = 0;

  // Returns true if this member has never lost a disk and knows of no other member that has.
  bool first_life() const {
    return incarnation == Incarnation{} && disks_lost == 0 && known == nullptr;
  }

  // Returns true if `other` is the same member with the same disk.  `known` is not compared.
  bool same_disk_as(const Voter& other) const {
    return index == other.index && incarnation == other.incarnation &&
           disks_lost == other.disks_lost;
  }

  // Returns true if neither voter knows of a newer incarnation of the other.
  bool agrees_with(const Voter& other) const;
};

// Returns true if `voters` contains `quorum` voters that are different members, are all in
// `members` (a set of indexes), and pairwise satisfy agrees_with().
bool decide_together(const std::vector<Voter>& voters, const ByteSet& members, std::size_t quorum);

// The members that vote under one version of the member list.
struct Electorate {
  // The members' indexes in Members::ids.
  ByteSet members{};
  std::size_t quorum = 0;
  std::uint64_t digest = 0;
};

// The votes for one value at one ballot, under one version of the member list.
struct Tally {
  Ballot ballot;
  ValueName value;
  std::uint64_t version = 0;
  // The indexes of the members that answered ACCEPT.  The set only grows: a vote that was sent
  // still counts after the disk that held it is lost.
  ByteSet voters{};
  // The same votes, each with the voter's disk and incarnation.  Stays empty while first_life() is
  // true for all voters.
  std::vector<Voter> lives{};

  // Counts a vote.
  void add(const Voter& voter);
};

// All votes at one position, and their result.
struct ChosenSlot {
  Tally first;
  std::vector<Tally> more;

  // True once a quorum has accepted a value at one ballot.  `value` is the first such value.
  bool decided = false;
  // True if a data directory that existed before the simulated run already recorded the position as
  // learned (known to be chosen).  The position counts as chosen although its votes were not
  // observed.
  bool inherited = false;
  // True if `value` is known.  Among decided positions, it is false only for an inherited one whose
  // value has not appeared in any event yet.
  bool named = false;
  ValueName value;
};

// A value has been chosen: a quorum accepted it at one ballot, and every two of these voters
// satisfy Voter::agrees_with().
struct Decision {
  Position position;
  Ballot ballot;
  ValueName value;
};

// The chosen values, computed only from the members' votes.  The judges compare the reports of
// nodes and clients with these values.
class ChosenLog {
 public:
  // Requires: 0 < quorum.
  explicit ChosenLog(Electorate founders);

  // Records the member list that a member reports as in force.  Returns false if a different list
  // with the same version is already known.
  bool add_list(std::uint64_t version, const Electorate& list);

  // Returns the initial member list and all lists that members have reported, by version.
  const std::map<std::uint64_t, Electorate>& lists() const { return lists_; }

  // Counts a vote that a member sent, or that was found in a data directory that existed before the
  // run.  Returns a decision if this vote completes a quorum for a value that was not chosen at
  // that position before.
  std::optional<Decision> vote(const Vote& vote, const Voter& voter);

  // Records that `p` is learned in a data directory that existed before the run.
  void inherit(Position p);

  // Records that the log in a data directory that existed before the run starts at `begin`.
  void inherit_begin(Position begin);

  // Records the value of an inherited position, once an event has shown it.
  void name(Position p, ValueName value);

  // Records that a TRUNCATE was chosen: a log record that removes all positions below `to`.
  void truncated_to(Position to);

  const ChosenSlot* find(Position p) const { return slots_.find(p); }

  bool decided(Position p) const;

  // Returns true if a quorum accepted this value at one ballot.  Also returns true for an inherited
  // position, unless it is known to hold a different value.
  bool chosen(Position p, std::uint64_t digest) const;

  // Returns the votes at `p` for this ballot, value digest and member list version, or null.
  const Tally* votes(Position p, Ballot ballot, std::uint64_t digest, std::uint64_t version) const;

  // Returns the position below which chosen TRUNCATEs have removed everything.
  Position truncated() const { return truncated_; }

  // Returns the lowest position that is not chosen.  Positions that were truncated before the run
  // are ignored.
  Position frontier() const { return frontier_; }

  // Returns the position below which forget_below() has discarded all information.
  Position forgotten() const { return forgotten_; }

  void forget_below(Position p);

  // Returns true if the votes of `tally` include a valid quorum.
  bool decides(const Tally& tally) const;

 private:
  const Electorate& list_of(std::uint64_t version) const;
  Tally& tally(ChosenSlot& slot, const Vote& vote, std::uint64_t version);
  void decide(ChosenSlot& slot, ValueName value);
  void advance();

  Electorate founders_;
  std::map<std::uint64_t, Electorate> lists_;
  PositionWindow<ChosenSlot> slots_;
  Position truncated_;
  Position frontier_;
  Position forgotten_;
};

}  // namespace holdfast::properties
