#pragma once

// The error of a failed call of Log::Reader (protocol/log.h).  The call is either read(), or a call
// such as catchup() or barrier() that determines up to which position the log can be read.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/interval_set.h"
#include "protocol/model/types.h"

namespace holdfast {

struct ReadError {
  enum class Kind : std::uint8_t {
    // Errors of read(from, to).
    kBadRange,   // `to` is below `from`.
    kTruncated,  // `from` is below Log::Reader::beginning(), or was truncated during the read.
    kPastEnd,    // `to` is above Log::Reader::ending().
    kPending,    // A position is written, but not yet known to be chosen.
    kMissing,    // This member has no record for a position.  Call catchup() first.
    // Errors of calls that ask other members.
    kNotVoting,    // This member does not vote, and cannot tell what is chosen.
    kNoQuorum,     // Fewer than a quorum of voting members answered in time.
    kNotCaughtUp,  // This member did not obtain all requested entries in time.
  };

  Kind kind;
  // The first position that caused the error.
  Position position;
  // For kTruncated: set if a restore has lost `position`, with all others in this range.  The
  // backup ended just below the range, and the log goes on just above it.
  std::optional<Interval> gap{};

  // Returns a human-readable message with the error, the position, and advice if there is any.
  std::string text() const;
};

// Returns the message of ReadError::text() without the position.
std::string_view read_error_text(ReadError::Kind kind);

}  // namespace holdfast
