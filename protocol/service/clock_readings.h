#pragma once

// What the wall clocks of the members say about the present time (docs/operate/retention.md,
// Clocks).
//
// Safety: assume that the clocks of a quorum are right.  Any q readings then include a right one,
// because two quorums share a member.  So the q-th highest reading is not after the true time, and
// the q-th lowest is not before it.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "protocol/link/namespaces.h"
#include "protocol/model/membership.h"

namespace holdfast::protocol_service {

class ClockReadings {
 public:
  // The time of an entry is at most this far behind the true time.
  static constexpr std::uint64_t kErrorMaxMs = 1000;

  // Both clocks of this machine at one moment.
  struct Now {
    Instant steady;
    std::uint64_t wall_ms = 0;
  };

  // The true time lies between these Unix times.
  struct Bounds {
    std::uint64_t earliest_ms = 0;
    std::uint64_t latest_ms = 0;

    std::uint64_t width_ms() const { return latest_ms - std::min(earliest_ms, latest_ms); }
  };

  explicit ClockReadings(NodeId self) : self_(self) {}

  // The clock of `member` showed `shown_ms` between `asked` and now.  False: the answer took too
  // long or names no time, and is not used.
  bool note(NodeId member, std::uint64_t shown_ms, Instant asked, Now now);

  // Readings advance with the steady clock.  If the wall clock has moved differently, the machine
  // may have been suspended, so they are forgotten.  Returns whose readings these were.
  std::vector<NodeId> forget_outdated(Now now);

  // None: fewer than a quorum of these members have a reading.
  std::optional<Bounds> bounds(const Configuration& members, Now now) const;

  // The time for a new entry.  In doubt it is too late rather than too early, because retention
  // removes an entry with an early time too soon.  Without bounds it is the highest reading.
  std::uint64_t time_for_entry(const Configuration& members, Now now) const;

 private:
  struct Reading {
    std::uint64_t shown_ms = 0;
    Instant asked;
    Now answered;
  };

  // What each clock with a reading shows now, this machine's included.
  std::vector<Bounds> clocks_of(const Configuration& members, Now now) const;

  const NodeId self_;
  // Also of members that have stopped answering: their clocks still tell which other one is wrong.
  std::map<NodeId, Reading> readings_;
};

}  // namespace holdfast::protocol_service
