#pragma once

// For tests of a simulated disk without a world.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "sim/disk/sim_disk.h"

namespace holdfast::sim {

// Delivers wakeups in the order of their time.
class TestHost final : public DiskHost {
 public:
  struct Wakeup {
    Duration at;
    std::uint64_t ticket = 0;
  };

  void disk_wakeup(NodeId, std::uint64_t ticket, Duration after) override {
    wakeups.push_back({.at = now + after, .ticket = ticket});
  }

  // False if nothing is left to happen.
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
