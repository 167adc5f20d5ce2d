#pragma once

// Settings shared by the tests that measure the protocol's costs in the simulator, so that their
// results are comparable.

#include <cstdint>

#include "protocol/replica/options.h"

#include "sim/plan/options.h"

#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

inline constexpr NodeId kWriter{1};

// Returns options for members that use the production defaults for fetching missed entries, and
// that keep their records in memory.
inline ClusterOptions usual_members() {
  const NodeOptions usual;
  ClusterOptions options;
  options.store = StoreKind::kMemory;
  options.fetch_delay = usual.fetch_delay;
  options.fetch_pause = usual.fetch_pause;
  options.fetch_positions_max = usual.fetch_positions_max;
  options.fetch_bytes_max = usual.fetch_bytes_max;
  options.fetches_in_flight = usual.fetches_in_flight;
  return options;
}

// Returns options for three nodes with network delays of 0.5 to 1.5 ms and no faults.
inline sim::WorldOptions world_of_three() {
  sim::WorldOptions options;
  options.seed = 1;
  options.nodes = 3;
  options.quorum = 2;
  options.network.delay_base = Duration::microseconds(500);
  options.network.delay_spread = Duration::milliseconds(1);
  return options;
}

}  // namespace holdfast::scenarios
