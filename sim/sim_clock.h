#pragma once

#include <cstdint>

#include "protocol/env/time.h"

namespace holdfast::sim {

// The clock of one simulated node, computed from the simulator's true time (`world` below).  It has
// its own origin, may run fast or slow, and may jump forward.  It never goes backwards while the
// node is running.
//
// All arithmetic uses integers, so results are exact and identical on every machine.
class SimClock {
 public:
  // Returns what the clock shows at the true time `world`.  Requires: `world` is not earlier than
  // in the last call of restart(), set_drift() or jump().
  Instant read(Instant world) const;

  // Returns the earliest true time, not before `world`, at which the clock shows `local` or later.
  // Returns Instant::never() if that time is too large to represent.  Has the same requirement as
  // read().
  Instant reaches(Instant local, Instant world) const;

  // Resets the clock for a boot: at the true time `world` it shows `origin`, and it then drifts by
  // `drift_ppm`.
  void restart(Instant world, Instant origin, std::int64_t drift_ppm);

  // From the true time `world` on, the clock gains `drift_ppm` nanoseconds per millisecond, or
  // loses time if the value is negative.  Requires: -500'000 <= drift_ppm <= 1'000'000.
  void set_drift(Instant world, std::int64_t drift_ppm);

  std::int64_t drift_ppm() const { return drift_ppm_; }

  // Moves the clock forward by `by` at the true time `world`.  Requires: `by` is not negative.
  void jump(Instant world, Duration by);

 private:
  // The true time of the last change to the clock, and what the clock showed at that time.
  Instant since_;
  Instant shown_;
  std::int64_t drift_ppm_ = 0;
};

}  // namespace holdfast::sim
