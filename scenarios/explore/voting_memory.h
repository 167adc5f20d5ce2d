#pragma once

// The state of the oracle, the part of the model checker that decides whether the log behaves
// correctly (log_oracle.h).  It holds the promises and votes that members have reported, the chosen
// values, and what clients were told.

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
  // The version number of a member list.
  using Version = std::uint64_t;
  // One incarnation number per member; index i belongs to member i + 1.  A member gets a new
  // incarnation number when it recovers from the loss of its disk.
  using Numbers = std::vector<std::uint16_t>;

  struct Vote {
    Digest value = 0;
    // The incarnation numbers of all members, as the voter knew them when it voted.
    Numbers known;

    bool operator==(const Vote&) const = default;
  };

  // The ballot in which a vote was cast, and the version of the member list that was in force.
  struct VoteKey {
    Ballot ballot = 0;
    Version version = 0;

    friend auto operator<=>(const VoteKey&, const VoteKey&) = default;
  };

  // The promise and the votes that an acceptor has reported for one position.
  struct PositionState {
    // The acceptor must not vote in a lower ballot than this.
    Ballot promised = 0;
    std::map<VoteKey, Vote> votes;

    bool operator==(const PositionState&) const = default;
  };

  // The promises and votes of one incarnation of a member.
  struct Acceptor {
    // The promised ballot for all positions that have no entry in `spots`.
    Ballot promised = 0;
    std::map<Position, PositionState> spots;

    bool operator==(const Acceptor&) const = default;
  };

  // A member's latest confirmation that its disk has the whole log up to the position `upto`.  A
  // quorum must confirm this before a new member list is written.
  struct Confirmed {
    Ballot ballot = 0;
    Position upto = 0;
    // The version of the member's list at the time of the confirmation.
    Version version = 0;

    friend auto operator<=>(const Confirmed&, const Confirmed&) = default;
  };

  struct Member {
    std::uint16_t incarnation = 0;
    bool voting = false;
    // True if the member lost its disk, but then started with a disk that has the status VOTING.  A
    // new disk never has that status, so this disk is an older copy, and the member must not vote.
    bool may_be_copy = false;
    // The version of the member list that the member last reported as in force, and the version on
    // its disk.
    Version version = 0;
    Version stored_version = 0;
    // The member's latest confirmation.  Cleared once any member reports the next version of the
    // member list.
    std::optional<Confirmed> confirmed;
    // The incarnation numbers of all members as this member knows them, in memory and on its disk.
    Numbers known;
    Numbers stored;
    // The first position of the member's log, as the member last reported it.
    Position begin = 0;
    // The member's promises and votes, keyed by incarnation number.
    std::map<std::uint16_t, Acceptor> acceptors;

    bool operator==(const Member&) const = default;
  };

  // One version of the member list.
  struct List {
    // Bit i is set if member i + 1 is in the list.
    std::uint64_t members = 0;
    Digest digest = 0;

    bool operator==(const List&) const = default;
  };

  // The value that is chosen at a position.  Once a value is chosen, the oracle forgets the votes
  // for that position.
  struct Chosen {
    Digest value = 0;
    std::uint64_t flags = 0;
    // The lowest ballot in which a quorum was seen to vote for the value.
    Ballot ballot = 0;

    bool operator==(const Chosen&) const = default;
  };

  // An operation that a client has called.
  struct Call {
    Digest value = 0;  // For an append: the hash of the entry.
    // For an election or a read barrier (the wait before a linearizable read): the highest
    // acknowledged position at the time of the call.
    std::optional<Position> acknowledged;
    bool failed = false;  // For an append: true if the client was told that the append failed.

    bool operator==(const Call&) const = default;
  };

  std::vector<Member> members;
  // Every member list that any member has reported, by version.  Version 0 lists the initial
  // members.
  std::map<Version, List> lists;
  std::map<Position, Chosen> chosen;
  // The first position of the log, according to the chosen TRUNCATE entries.
  Position begin = 0;
  // The highest position that was acknowledged to any client.
  std::optional<Position> acknowledged;
  std::map<std::uint64_t, Call> calls;
  // The hashes of the entries whose append was retried.
  std::set<Digest> retried;

  bool operator==(const VotingMemory&) const = default;

  // Returns true if any list has other members than the initial ones.
  bool have_members_changed() const;

  std::string bytes() const;

  // Deserialises a VotingMemory.  Requires: `bytes` was returned by bytes().
  static VotingMemory of(const std::string& bytes);
};

}  // namespace holdfast::scenarios
