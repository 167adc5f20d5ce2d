#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "protocol/model/record_run.h"

namespace holdfast {

// Records by their positions.  A run stays whole until a change affects only a part of it.  It is
// then *dissolved* into runs of one.  A pointer to a run is valid until one of its positions
// changes.
class RunMap {
 public:
  bool empty() const { return by_last_.empty(); }

  std::uint64_t positions() const { return positions_; }

  // The sum of RecordRun::size().
  std::size_t bytes() const { return bytes_; }

  // Returns the lowest run that has a position at or above `p`, or null.
  const RecordRun* first_from(Position p) const {
    const auto at = by_last_.lower_bound(p);
    return at == by_last_.end() ? nullptr : &at->second;
  }

  // Returns the lowest run that has a position in [from, to], or null.
  const RecordRun* find(Position from, Position to) const {
    const RecordRun* const run = first_from(from);
    return run != nullptr && run->first.position <= to ? run : nullptr;
  }

  const RecordRun* find(Position p) const { return find(p, p); }

  // Calls `visit` with each run that has a position in [from, to], in ascending order.
  template <typename Visit>
  void for_each(Position from, Position to, const Visit& visit) const {
    for (auto at = by_last_.lower_bound(from);
         at != by_last_.end() && at->second.first.position <= to;
         ++at)
      visit(at->second);
  }

  template <typename Visit>
  void for_each(const Visit& visit) const {
    for_each({}, Position::max(), visit);
  }

  // Replaces the records at the positions of `run`.
  void set(RecordRun run);

  void erase(Position from, Position to);
  void erase_below(Position bound);

  // Dissolves each run that has a position in [from, to].  Returns false if all were runs of one.
  bool dissolve(Position from, Position to);

  // Returns all runs in ascending order, and leaves the map empty.
  std::vector<RecordRun> take();

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  using Runs = std::map<Position, RecordRun>;

  void dissolve(Runs::iterator run);

  Runs by_last_;
  std::uint64_t positions_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace holdfast
