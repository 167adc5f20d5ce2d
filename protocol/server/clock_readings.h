#pragma once

// Estimates the true time from readings of the members' wall clocks (docs/operate/retention.md,
// Clocks).
//
// The estimate is safe if the clocks of a quorum of q members are right.  Any q readings then
// include a right one, because two quorums share a member.  So the q-th highest reading is not
// after the true time, and the q-th lowest reading is not before it.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/env/namespaces.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "protocol/model/membership.h"

namespace holdfast::protocol_server {

class ClockReadings {
 public:
  // The timestamp of a log entry is at most this many milliseconds behind the true time.
  static constexpr std::uint64_t kErrorMaxMs = 1000;

  // The steady clock and the wall clock of this machine, read at the same moment.
  struct Now {
    Instant steady;
    std::uint64_t wall_ms = 0;
  };

  // An interval that contains the true time, in Unix milliseconds.
  struct Bounds {
    std::uint64_t earliest_ms = 0;
    std::uint64_t latest_ms = 0;

    std::uint64_t width_ms() const { return latest_ms - std::min(earliest_ms, latest_ms); }
  };

  explicit ClockReadings(NodeId self) : self_(self) {}

  // Records that the clock of `member` showed `shown_ms` at some moment between `asked` and `now`.
  // Returns false, and ignores the reading, if the answer took too long or contains no time.
  bool note(NodeId member, std::uint64_t shown_ms, Instant asked, Now now);

  // Discards the readings that can no longer be trusted, and returns the members that they came
  // from.  A stored reading is advanced with this machine's steady clock.  It is discarded if this
  // machine's wall clock and steady clock have since moved by different amounts, because the
  // machine may have been suspended.
  std::vector<NodeId> forget_outdated(Now now);

  // Returns the interval that contains the true time, or nothing if fewer than a quorum of
  // `members` have a reading.
  std::optional<Bounds> bounds(const Configuration& members, Now now) const;

  // Returns the timestamp for a new log entry.  If the clocks disagree, it prefers a late time,
  // because old entries are deleted by age, and an entry with an early time would be deleted too
  // soon.  If there are too few readings for bounds(), it returns the highest reading.
  std::uint64_t time_for_entry(const Configuration& members, Now now) const;

 private:
  struct Reading {
    std::uint64_t shown_ms = 0;
    Instant asked;
    Now answered;
  };

  // Returns, for each member with a reading and for this machine, an interval that contains the
  // time which that clock shows at `now`.
  std::vector<Bounds> clocks_of(const Configuration& members, Now now) const;

  const NodeId self_;
  // The latest reading of each member.  It is kept when the member stops answering, because it
  // still helps to tell which other clock is wrong.
  std::map<NodeId, Reading> readings_;
};

}  // namespace holdfast::protocol_server
