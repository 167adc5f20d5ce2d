#pragma once

// When a log is restored from a backup, the restored entries keep their positions, but new entries
// get positions far above all that the old cluster used.  The positions in between are a *gap*
// (docs/internals/adr/0014-restored-clusters.md).
//
// Paxos and the store know no gaps.  They number the log densely, and such a number is called a
// *slot* here.  Above the last gap, a position and its slot are equal.  The positions below a gap
// are shifted up, so that their slots close the gap.  Log and Follower translate, so their callers
// see only positions.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/model/interval_set.h"

namespace holdfast {

class RestoreGaps {
 public:
  // Every slot of a restored log is at least this high.
  static constexpr Position kSlotMin{std::uint64_t{1} << 48};

  // numbers() encodes the gaps as the first and the last position of each.  of_numbers() decodes
  // that, and returns nullopt if the numbers are not a valid encoding.
  static std::optional<RestoreGaps> of_numbers(std::span<const std::uint64_t> numbers);
  std::vector<std::uint64_t> numbers() const;

  // In ascending order, and never adjacent.
  const std::vector<Interval>& list() const { return gaps_; }

  bool empty() const { return gaps_.empty(); }

  // Requires: `gap` lies above all others, with a position in between, and does not contain 0.
  void add(Interval gap);

  // Returns the gaps below `end`, which must be in no gap.  Those below the log's beginning matter
  // too, because a client of a service may still have a position there.
  RestoreGaps below(Position end) const;

  // A position in a gap gets the slot of the first position after that gap.
  Position slot_of(Position position) const;
  // The inverse of slot_of().  Returns 0 for a slot that is too low to have a position.
  Position position_of(Position slot) const;

  // Returns `position`, or the first position after the gap that contains it.
  Position skip(Position position) const { return advance(position, 0); }

  // Like `from + steps`, but counts only the positions outside the gaps.
  Position advance(Position from, std::uint64_t steps) const {
    return position_of(slot_of(from) + steps);
  }

  // Returns how many positions outside the gaps are at least `from` and below `to`.
  std::uint64_t count(Position from, Position to) const;

  // Returns the gap that contains `position`.
  std::optional<Interval> around(Position position) const;

  // Like around(), for a position `from` at which a reader wants to continue.  Returns nullopt for
  // the first position of a gap: a reader that continues there has seen only entries of the backup,
  // so it can safely skip the gap.
  std::optional<Interval> around_start(Position from) const;

  bool operator==(const RestoreGaps&) const = default;

 private:
  std::vector<Interval> gaps_;
};

// Says that `position` is lost, where the backup ended, and where the log goes on.
std::string lost_position_text(Position position, Interval gap);

}  // namespace holdfast
