#pragma once

// Finds positions by the stamps of entries (protocol/model/action.h), in a number of reads that
// grows with the logarithm of the log's length.
//
// Entries without a stamp come before all others.  Nothing is known of their age but that they are
// older than the first stamped entry, so they go with that one.

#include <cstdint>
#include <functional>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/log.h"

namespace holdfast::protocol_service {

struct LearnedLog {
  Position begin;
  // The first position that is not learned.
  Position end;
  // Of the last stamped entry.
  Stamp last;
  // As Log::Reader::read(); what follows the first entry may be left out.
  std::function<ReadResult<std::vector<Entry>>(Position from, Position to)> read;
};

// The position behind the last entry that is known to be older than `since_ms`.
ReadResult<Position> find_since(const LearnedLog& log, std::uint64_t since_ms);

// What `retention` removes at `now_ms`; 0: nothing goes by its age.  A truncation is due once a
// limit is exceeded by a part in kRetentionSlack, so that each removes many entries.
inline constexpr std::uint64_t kRetentionSlack = 64;
ReadResult<RetentionReport> plan_retention(const LearnedLog& log,
                                           const Retention& retention,
                                           std::uint64_t now_ms);

}  // namespace holdfast::protocol_service
