#pragma once

// What the oracle of the log remembers (log_oracle.h).

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace holdfast::scenarios {

struct VotingMemory {
  using Ballot = std::uint64_t;
  using Position = std::uint64_t;
  using Digest = std::uint64_t;
  // Of a list of members.
  using Version = std::uint64_t;
  // Of member i + 1, at index i.
  using Numbers = std::vector<std::uint16_t>;

  struct Vote {
    Digest value = 0;
    // What the voter knew of all members' incarnations.
    Numbers known;

    bool operator==(const Vote&) const = default;
  };

  // In which ballot, and under which list of members.
  struct Booth {
    Ballot ballot = 0;
    Version version = 0;

    friend auto operator<=>(const Booth&, const Booth&) = default;
  };

  // What an acceptor said of one position.
  struct Spot {
    // No lower ballot is voted in.
    Ballot promised = 0;
    std::map<Booth, Vote> votes;

    bool operator==(const Spot&) const = default;
  };

  // A member in one life of its disk.
  struct Acceptor {
    // Of all positions of which it has said nothing by itself.
    Ballot promised = 0;
    std::map<Position, Spot> spots;

    bool operator==(const Acceptor&) const = default;
  };

  // The last time that a member said that it has everything up to a position on its disk, before a
  // list of members was written.
  struct Confirmed {
    Ballot ballot = 0;
    Position upto = 0;
    // Of its list.
    Version version = 0;

    friend auto operator<=>(const Confirmed&, const Confirmed&) = default;
  };

  struct Member {
    std::uint16_t incarnation = 0;
    bool voting = false;
    // Its disk was lost, and what was found since said VOTING: an older copy, which must not vote.
    bool may_be_copy = false;
    // Of the list that it last said to be in force, and of the one on its disk.
    Version version = 0;
    Version stored_version = 0;
    // Until the list is known that it was asked for.
    std::optional<Confirmed> confirmed;
    // What it knows of all members' incarnations, and how much of that is on its disk.
    Numbers known;
    Numbers stored;
    // Where it said that its log begins.
    Position begin = 0;
    // By incarnation.
    std::map<std::uint16_t, Acceptor> acceptors;

    bool operator==(const Member&) const = default;
  };

  // Who votes under one version of the list of members.
  struct List {
    // Bit i: member i + 1.
    std::uint64_t members = 0;
    Digest digest = 0;

    bool operator==(const List&) const = default;
  };

  // The votes for a position where something is chosen are forgotten.
  struct Chosen {
    Digest value = 0;
    std::uint64_t flags = 0;
    // The lowest in which a quorum was seen.
    Ballot ballot = 0;

    bool operator==(const Chosen&) const = default;
  };

  // An operation of a client.
  struct Call {
    Digest value = 0;                      // of an append
    std::optional<Position> acknowledged;  // of an election or a barrier: what was, when called
    bool failed = false;                   // of an append: the client was told so

    bool operator==(const Call&) const = default;
  };

  std::vector<Member> members;
  // As far as anybody was heard of one; 0: the founders.
  std::map<Version, List> lists;
  std::map<Position, Chosen> chosen;
  // Where a chosen TRUNCATE begins the log.
  Position begin = 0;
  // The highest position that a client was told.
  std::optional<Position> acknowledged;
  std::map<std::uint64_t, Call> calls;
  // What was appended again.
  std::set<Digest> retried;

  bool operator==(const VotingMemory&) const = default;

  std::string bytes() const;

  // Requires: bytes() made them.
  static VotingMemory of(const std::string& bytes);
};

}  // namespace holdfast::scenarios
