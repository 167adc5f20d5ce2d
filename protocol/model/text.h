#pragma once

// Statuses, ballots and values for people: every log, report and trace takes their text from here.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/model/action.h"
#include "protocol/model/types.h"

namespace holdfast {

// "VOTING"; "unknown status" for a number that names none, as a damaged trace may have.
std::string_view status_name(Status status);

enum class Letters : std::uint8_t { kLower, kUpper };

// "append" or "APPEND"; empty for a number that names no type, as in the flags of no value.
std::string_view type_name(ValueType type, Letters letters);

enum class BallotText : std::uint8_t {
  kFull,   // "3.0.1": round, incarnation and member
  kShort,  // "3.1": without the incarnation of a disk that was never lost
};

// A ballot of Mesos is a bare number in both.
std::string ballot_text(Ballot ballot, BallotText as = BallotText::kFull);

enum class ValueText : std::uint8_t {
  kDigest,  // "append 5d0e0c1a of 5 bytes", "truncate to 4", "tombstone, begin made at 3", "nop"
  kBytes,   // `append "hello"`, "truncate to=4", "tombstone", "nop"; for short entries
  kRecord,  // `APPEND 5 bytes "hello" key=7.1`, "TRUNCATE to=4", "NOP tombstone begin_at=3", "NOP"
};

std::string value_text(const Value& value, ValueText as = ValueText::kDigest);

// "5d0e0c1a": enough of a hash to tell two apart.
std::string hash_text(std::uint64_t hash);

// "1,2,4 version=3", and what they are to become.
std::string list_text(const MemberList& list);

}  // namespace holdfast
