#pragma once

// Action is the record that a replica stores for one position of the log, and Value is the value
// that Paxos chooses for that position.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/member_list.h"
#include "protocol/model/types.h"

namespace holdfast {

// The bytes of a client's entry.  They are immutable, and shared between the messages and records
// that carry them.
using Payload = std::shared_ptr<const std::string>;

enum class ValueType : std::uint8_t {
  kNop = 1,
  kAppend = 2,
  kTruncate = 3,
};

// Identifies one append of one client permanently, so that a retry is not appended twice. {0, 0}
// means that the append has no key.
struct IdempotencyKey {
  std::uint64_t client = 0;
  std::uint64_t sequence = 0;

  auto operator<=>(const IdempotencyKey&) const = default;
};

// An entry that is to be appended.
struct KeyedEntry {
  Payload bytes;
  IdempotencyKey key;
};

// The time and cumulative size that the coordinator attaches to an entry, for readers and for
// retention (automatic truncation by age or size).  No decision of the protocol depends on them.
// Neither number decreases along the log, so positions can be searched by either.
struct Stamp {
  // Unix time in milliseconds, or 0 if the entry has no stamp.
  std::uint64_t time_ms = 0;
  // The total size in bytes of this entry and of all stamped entries before it.  Only the
  // difference between two totals is meaningful.
  std::uint64_t total_bytes = 0;
  // A time is *unsure* if no quorum of clocks agreed on it, in which case the entry may be much
  // younger than `time_ms` says.  For such an entry, this is the first position of the unbroken
  // series of unsure entries that it belongs to.  Otherwise it is 0.
  Position unsure_from{};

  bool is_unsure() const { return unsure_from != Position{}; }

  explicit operator bool() const { return time_ms != 0; }

  bool operator==(const Stamp&) const = default;

  // Returns the stamp for the following entry, given that entry's time and size.  `unsure_at` is
  // the entry's position if its time is unsure.
  Stamp next(std::uint64_t its_time_ms, std::size_t its_bytes, Position unsure_at = {}) const {
    return {its_time_ms > time_ms ? its_time_ms : time_ms,
            total_bytes + its_bytes,
            is_unsure() && unsure_at != Position{} ? unsure_from : unsure_at};
  }
};

// The time that a new entry should get.
struct EntryTime {
  // Unix time in milliseconds, or 0 if it is not known.
  std::uint64_t ms = 0;
  bool is_unsure = false;
};

// Remembers the stamp of the highest position among the stamped entries passed to note().
struct LastStamp {
  Position position;
  Stamp stamp;

  void note(Position at, const Stamp& its) {
    if (its && (!stamp || at > position)) *this = {at, its};
  }
};

// The value that Paxos chooses for a position.  Create values only with the static functions below,
// so that the fields which a type does not use are always zero.
struct Value {
  ValueType type = ValueType::kNop;

  // For kNop only.  A tombstone marks that this position and all lower ones have been truncated.
  bool tombstone = false;
  // For tombstones only: the position of the kTruncate value that caused the truncation.  A
  // tombstone written by the Apache Mesos log, whose files holdfast can read, does not have it.
  std::optional<Position> begin_at;
  // For a kNop that is not a tombstone: if set, the log's new member list, valid from this position
  // on.
  MemberListPtr list;

  // For kTruncate only: the first position that is kept.
  Position to;

  // For kAppend only, where it is never null.
  Payload bytes;
  IdempotencyKey key;
  // For kAppend only: hash_bytes() of `bytes` as the client supplied them, which readers verify.
  // Absent in a record that Mesos wrote.
  std::optional<std::uint64_t> checksum;
  // For kAppend only.  The stamp is not included in digest().
  Stamp stamp;

  static Value nop();
  static Value tombstone_for(Position begin_at);
  static Value append(Payload bytes, IdempotencyKey key);
  static Value truncate(Position to);
  static Value members(MemberListPtr list);

  // Returns a copy in which a long payload is replaced by its size and hash.  Members can compare
  // these copies instead of the values: barring a hash collision, equal copies mean equal values.
  Value abridged() const;

  // Compares everything that a client can see, so `checksum` and `begin_at` are ignored.  Payloads
  // are compared by their contents.
  bool operator==(const Value& other) const;

  // Returns a hash that identifies the value in trace events.  Equal values have equal digests.
  std::uint64_t digest() const;

  // Returns the number of bytes that the payload or member list occupies, for enforcing memory
  // limits.
  std::size_t size() const { return bytes ? bytes->size() : list ? list->size() : 0; }
};

// Everything that a replica knows about one position.  Invariants: performed <= promised unless the
// action is `learned` (see below); `performed` is non-zero exactly if there is a value; a learned
// action has a value.
struct Action {
  Position position;
  // The replica accepts no write with a lower ballot at this position.
  Ballot promised{};
  // The ballot under which `value` was last accepted, or 0 if no value was accepted.
  Ballot performed{};
  // True if the value is known to be chosen, and therefore final.
  bool learned = false;
  std::optional<Value> value{};

  bool operator==(const Action&) const = default;
};

// If `action` is a learned kTruncate value or tombstone, returns the first position that it keeps.
// Returns nullopt if the action truncates nothing.
std::optional<Position> begin_from(const Action& action);

}  // namespace holdfast
