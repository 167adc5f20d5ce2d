#pragma once

// The sends and disk jobs that a node requested during one step (one call into its process), in the
// order of the requests.

#include <cstdint>
#include <utility>
#include <vector>

#include "protocol/env/disk.h"
#include "protocol/env/network.h"
#include "protocol/env/node_id.h"

namespace holdfast::sim {

struct Requests {
  struct Send {
    NodeId to;
    Frame frame;
  };

  struct Submit {
    Lane lane;
    Disk::Job job;
    Disk::Done done;
    // The number of requests, both sends and disk jobs, that preceded this one.
    std::size_t before;
  };

  std::vector<Send> sends;
  std::vector<Submit> submits;

  std::size_t size() const { return sends.size() + submits.size(); }

  // Keeps the first `count` requests and drops the rest.
  void truncate(std::size_t count) {
    if (count >= size()) return;
    while (!submits.empty() && submits.back().before >= count)
      submits.pop_back();
    sends.resize(count - submits.size());
  }

  void clear() {
    sends.clear();
    submits.clear();
  }
};

}  // namespace holdfast::sim
