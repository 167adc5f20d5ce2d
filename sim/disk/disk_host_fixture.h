#pragma once

// A test fixture that drives a simulated disk without the rest of the simulator.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "sim/disk/sim_disk.h"

namespace holdfast::sim {

// Collects the wakeups that a disk requests in order to complete its jobs, and delivers them in
// time order.
class TestHost final : public DiskHost {
 public:
  struct Wakeup {
    Duration at;
    std::uint64_t ticket = 0;
  };

  void disk_wakeup(NodeId, std::uint64_t ticket, Duration after) override {
    wakeups.push_back({.at = now + after, .ticket = ticket});
  }

  // Advances to the earliest wakeup and delivers it.  Returns false if no wakeup is pending.
  bool step(SimDisk& disk) {
    if (wakeups.empty()) return false;
    const auto next =
        std::min_element(wakeups.begin(), wakeups.end(), [](const Wakeup& a, const Wakeup& b) {
          return a.at < b.at;
        });
    now = next->at;
    const std::uint64_t ticket = next->ticket;
    wakeups.erase(next);
    disk.complete(ticket);
    return true;
  }

  void run(SimDisk& disk) {
    while (step(disk)) {
    }
  }

  Duration now;
  std::vector<Wakeup> wakeups;
};

}  // namespace holdfast::sim
