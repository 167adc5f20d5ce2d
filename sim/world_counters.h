#pragma once

// Statistics of a simulated run: how many events, boots, crashes and faults there were.

#include <array>
#include <cstdint>

#include "sim/disk/disk_options.h"
#include "sim/network/sim_network.h"
#include "sim/plan/faults.h"

namespace holdfast::sim {

using FaultTable = std::array<std::uint64_t, kFaultKindCount>;

struct WorldCounters {
  std::uint64_t events = 0;
  std::uint64_t steps = 0;
  std::uint64_t trace_events = 0;
  std::uint64_t boots = 0;
  std::uint64_t crashes = 0;
  // The number of processes that exited by themselves.
  std::uint64_t stops = 0;
  std::uint64_t receiver_down = 0;
  NetworkCounters network;
  // For each kind of fault, indexed by catalogue_index() (sim/plan/faults.h): how many were
  // injected, how many were skipped because they would have exceeded the limits on simultaneous
  // faults, and how many were skipped because no node was a suitable target.
  FaultTable injected{};
  FaultTable skipped_by_budget{};
  FaultTable skipped_for_target{};
  // For each kind of DiskFault, how often it occurred on any node.
  std::array<std::uint64_t, kDiskFaultCount> disk_faults{};

  std::uint64_t injected_of(FaultKind kind) const { return injected[catalogue_index(kind)]; }

  // Adds the counters of another run.
  WorldCounters& operator+=(const WorldCounters& other);
};

}  // namespace holdfast::sim
