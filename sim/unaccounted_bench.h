#pragma once

// A token that allows a benchmark to switch off the simulator's bookkeeping
// (World::stop_recording): the hash of the run's events, the hash of its changes to files, and the
// buffer of recent events.  Such a run is useless as a test, and only serves to measure the cost of
// the bookkeeping.  The project's source checks (`./dev check`) allow only benchmarks to include
// this header.

namespace holdfast::sim {

class Unaccounted {
 public:
  Unaccounted() = default;
};

}  // namespace holdfast::sim
