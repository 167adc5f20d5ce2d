#pragma once

// A set of log positions, stored as disjoint, non-adjacent intervals in ascending order.  Memory
// and time depend on the number of intervals, never on the number of positions.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/model/types.h"

namespace holdfast {

// A range of positions that includes both ends.
struct Interval {
  Position first;
  Position last;

  bool operator==(const Interval&) const = default;
};

class IntervalSet {
 public:
  // The learned positions of a log usually form one interval, so that case skips the search.
  bool contains(Position p) const {
    if (intervals_.size() != 1) return run_end(p).has_value();
    return intervals_.begin()->first <= p && p <= intervals_.begin()->second;
  }

  bool empty() const { return intervals_.empty(); }

  // Returns the number of intervals.
  std::size_t intervals() const { return intervals_.size(); }

  // Returns the number of positions.
  std::uint64_t positions() const;

  // Returns the highest position, if there is one.
  std::optional<Position> last() const {
    return empty() ? std::nullopt : std::optional(intervals_.rbegin()->second);
  }

  // Adding a position that is already in the set, or removing one that is not, has no effect.
  // Requires: first <= last <= Position::max().
  void add(Position first, Position last);

  void add(Position p) {
    if (intervals_.size() != 1 || intervals_.begin()->second.value + 1 != p.value ||
        p > Position::max())
      return add(p, p);
    intervals_.begin()->second = p;
  }

  void remove(Position first, Position last);

  void remove(Position p) { remove(p, p); }

  // Returns the last position of the interval that contains `p`, or nullopt if `p` is not in the
  // set.
  std::optional<Position> run_end(Position p) const;

  // Returns the lowest position >= p that is in the set, if there is one.
  std::optional<Position> first_from(Position p) const;

  // Returns the lowest position >= p that is not in the set.
  Position first_absent(Position p) const;

  // Returns the parts of [first, last] that are not in the set, as at most `limit` intervals in
  // ascending order.
  std::vector<Interval> absent(Position first, Position last, std::size_t limit) const;

  std::vector<Interval> list() const;

  bool operator==(const IntervalSet&) const = default;

 private:
  void absorb(std::map<Position, Position>::iterator it);

  // Maps the first position of each interval to its last position.
  std::map<Position, Position> intervals_;
};

}  // namespace holdfast
