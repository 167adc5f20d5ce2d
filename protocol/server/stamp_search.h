#pragma once

// Finds log positions by binary search over the stamps of entries.  A stamp
// (protocol/model/action.h) holds an entry's time and the total size of the log up to that entry.
//
// Entries without a stamp come before all stamped ones.  Their age is unknown, except that they are
// older than the first stamped entry.  So a limit on the log's age removes them together with that
// entry.

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/log.h"

namespace holdfast::protocol_server {

// An election may replace appends by NOPs and keep later entries, whose running totals then include
// bytes that the log never had.  This map has one element for each range of such NOPs.  The key is
// the last position of the range.  The value is the position of the next entry, and the number of
// bytes that the NOPs have replaced.
using LostBytes = std::map<Position, std::pair<Position, std::uint64_t>>;

struct LearnedLog {
  Position begin;
  // The first position whose chosen value this member does not know.
  Position end;
  // The stamp of the last entry that has one.
  Stamp last;
  // Reads entries as Log::Reader::read() (protocol/log.h) does, but is allowed to stop after the
  // first entry of the range.
  std::function<ReadResult<std::vector<Entry>>(Position from, Position to)> read;
  // The slots (protocol/model/restore_gaps.h) that may have such NOPs.  If there are any,
  // `lost_bytes` must point to a map in which searches keep what they have found.
  std::vector<Interval> filled{};
  LostBytes* lost_bytes = nullptr;
  RestoreGaps gaps{};
};

// Returns the position after the last entry that is known to be older than the Unix time
// `since_ms`.
ReadResult<Position> find_since(const LearnedLog& log, std::uint64_t since_ms);

// plan_retention() computes which entries the limits in `retention` would remove at the Unix time
// `now_ms`.  If `now_ms` is 0, no entry is removed for its age.  A truncation is due only when the
// age or size limit is exceeded by 1/kRetentionSlack of that limit, so that each truncation removes
// many entries.
inline constexpr std::uint64_t kRetentionSlack = 64;
ReadResult<RetentionReport> plan_retention(const LearnedLog& log,
                                           const Retention& retention,
                                           std::uint64_t now_ms);

}  // namespace holdfast::protocol_server
