#pragma once

// Why a read failed, or a call that determines how far a read may go.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/model/types.h"

namespace holdfast {

struct ReadError {
  enum class Kind : std::uint8_t {
    // Errors of read().
    kBadRange,   // to < from
    kTruncated,  // from < beginning(), or the log was truncated past `from` during the read
    kPastEnd,    // to > ending()
    kPending,    // a position is written but not yet known to be chosen
    kMissing,    // a position has no record here: catch up first
    // Errors of calls that ask other members.
    kNotVoting,    // this member does not vote and cannot tell what is chosen
    kNoQuorum,     // fewer than a quorum of VOTING members answered in time
    kNotCaughtUp,  // this member did not learn all requested positions in time
  };

  Kind kind;
  // The first position that caused the error.
  Position position;

  // For people: the error and the position, with advice where there is any.
  std::string text() const;
};

// The same text without the position.
std::string_view read_error_text(ReadError::Kind kind);

}  // namespace holdfast
