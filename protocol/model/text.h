#pragma once

// Formats statuses, ballots and values as human-readable text.  All logs, reports and traces use
// these functions.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/model/action.h"
#include "protocol/model/types.h"

namespace holdfast {

// Returns a name such as "VOTING".  Returns "unknown status" for an invalid number, which a damaged
// trace may contain.
std::string_view status_name(Status status);

enum class Letters : std::uint8_t { kLower, kUpper };

// Returns a name such as "append" or "APPEND".  Returns an empty string for an invalid type.  An
// example is the type 0, with which a trace event says that there is no value.
std::string_view type_name(ValueType type, Letters letters);

enum class BallotText : std::uint8_t {
  // "3.0.1": the round, the incarnation and the member.  The incarnation is a counter that rises
  // each time the member recovers from a lost disk.
  kFull,
  // "3.1": like kFull, but an incarnation of 0 is left out.
  kShort,
};

// The Apache Mesos log uses plain counters as ballots.  Such a ballot, read from a Mesos directory,
// is printed as a plain number in both formats.
std::string ballot_text(Ballot ballot, BallotText as = BallotText::kFull);

// The formats of value_text(), each with examples.  A tombstone is a no-op that marks a truncation.
// In "begin made at 3" and "begin_at=3", 3 is the position of the entry that ordered the
// truncation.
enum class ValueText : std::uint8_t {
  kDigest,  // "append 5d0e0c1a of 5 bytes", "truncate to 4", "tombstone, begin made at 3", "nop"
  kBytes,   // `append "hello"`, "truncate to=4", "tombstone", "nop"; for short entries
  kRecord,  // `APPEND 5 bytes "hello" key=7.1`, "TRUNCATE to=4", "NOP tombstone begin_at=3", "NOP"
};

std::string value_text(const Value& value, ValueText as = ValueText::kDigest);

// Returns the first eight hex digits of `hash`, such as "5d0e0c1a", which is enough to tell hashes
// apart.
std::string hash_text(std::uint64_t hash);

// Returns text such as "1,2,4 version=3".  During a membership change, the target members follow as
// in " goal=1,2,5".
std::string list_text(const MemberList& list);

}  // namespace holdfast
