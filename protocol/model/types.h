#pragma once

// The protocol's scalar types.  Each has its own C++ type, so that a position, for example, cannot
// be passed as a ballot.

#include <compare>
#include <cstdint>
#include <limits>

#include "protocol/env/check.h"
#include "protocol/env/node_id.h"

namespace holdfast {

// The index of a slot in the log, starting at 0.  Each slot is decided by its own instance of
// Paxos.  The largest 64-bit number is not a valid position, because the storage key of a record
// encodes position + 1.
struct Position {
  std::uint64_t value = 0;

  static constexpr Position max() { return {std::numeric_limits<std::uint64_t>::max() - 1}; }

  constexpr auto operator<=>(const Position&) const = default;

  constexpr Position next() const { return {value + 1}; }

  // Requires: this is not position 0.
  constexpr Position previous() const { return {value - 1}; }

  constexpr Position operator+(std::uint64_t n) const { return {value + n}; }
};

// A Paxos proposal number.  0 is below every ballot that a proposer uses.  From the high bits down,
// a ballot holds the round (40 bits), the proposer's Incarnation (see below; 16 bits) and the
// proposer's id (8 bits).  The two lower parts exist to make the ballots of different proposers
// distinct.  A ballot in a data directory written by the Apache Mesos log is a small plain counter
// instead.
struct Ballot {
  std::uint64_t value = 0;

  static constexpr unsigned kRoundShift = 24;
  static constexpr std::uint64_t kRoundMax = (std::uint64_t{1} << 40) - 1;

  static constexpr Ballot of(std::uint64_t round, std::uint16_t incarnation, NodeId id) {
    return {round << kRoundShift | std::uint64_t{incarnation} << 8 | id.value};
  }

  constexpr auto operator<=>(const Ballot&) const = default;

  // Returns the round.  Every ballot with a higher round is higher than this ballot.
  constexpr std::uint64_t round() const { return value >> kRoundShift; }

  constexpr NodeId proposer() const { return {static_cast<std::uint8_t>(value)}; }
};

// Numbers the data directories of a member.  The directory that was first initialised has the
// number 0, and the number rises with every recovery from a lost disk.
struct Incarnation {
  std::uint16_t value = 0;

  constexpr auto operator<=>(const Incarnation&) const = default;
};

// A random number drawn at every boot (start of a member's process).  It distinguishes replies to
// this process from replies to an earlier process of the same member.  0 means that the number is
// not set.
struct BootNonce {
  std::uint64_t value = 0;

  constexpr auto operator<=>(const BootNonce&) const = default;
};

// Identifies one request within one boot of a node, so that a late reply is never mistaken for the
// reply to another request.
struct RequestId {
  std::uint64_t value = 0;

  constexpr auto operator<=>(const RequestId&) const = default;
};

// A replica's status, which determines what it may do (docs/internals/protocol.md, 2).  The numbers
// are those that Mesos stores on disk.
enum class Status : std::uint8_t {
  kVoting = 1,      // The replica promises, accepts writes, and learns chosen values.
  kRecovering = 2,  // The replica learns chosen values, but does not vote.
  kStarting = 3,    // The log is being initialised for the first time.  The replica does not vote.
  kEmpty = 4,       // The replica is not initialised, and does not vote.
};

// A statement by the coordinator of `ballot` that every position up to and including `upto` is
// chosen.  A ballot of 0 means that nothing is known.
struct ChosenUpto {
  Ballot ballot;
  Position upto;

  // Compares by ballot first.  The greater statement covers at least as many positions, because a
  // coordinator's first statement includes everything that was chosen under lower ballots.
  constexpr auto operator<=>(const ChosenUpto&) const = default;
};

}  // namespace holdfast
