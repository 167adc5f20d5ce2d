#pragma once

// A cache of running node processes (NodeProcess objects), indexed by their current local state.
// With a cached process, the model checker can try another event in that state without replaying
// the node's history from its boot.

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "sim/explore/automata.h"
#include "sim/explore/life.h"

namespace holdfast::explore {

class ProcessCache {
 public:
  // Removes and returns a process that is in the state `local`.  Returns null if none is cached.
  std::unique_ptr<NodeProcess> take(LocalState local) {
    Place& place = place_of(local);
    if (place.local != local) return nullptr;
    return std::move(place.life);
  }

  // Caches a process that is in the state `local`.  This may evict another process.
  void keep(LocalState local, std::unique_ptr<NodeProcess> life) {
    place_of(local) = {.local = local, .life = std::move(life)};
  }

 private:
  // The cache is small because each process holds the stacks of all its fibers.
  static constexpr std::size_t kPlaces = 512;

  struct Place {
    LocalState local = 0;
    std::unique_ptr<NodeProcess> life;
  };

  Place& place_of(LocalState local) { return places_[local % kPlaces]; }

  std::vector<Place> places_ = std::vector<Place>(kPlaces);
};

}  // namespace holdfast::explore
