#pragma once

// Concurrent programs whose steps declare which object they access, for partial order reduction.
//
// Two steps are dependent if they belong to the same process, or if they access the same object and
// at least one writes to it.  Runs that differ only in the order of independent steps form one
// (Mazurkiewicz) trace.

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explore/fingerprint.h"

namespace holdfast::explore {

using Process = std::uint32_t;

struct Access {
  std::uint32_t object;
  bool writes;

  bool depends_on(const Access& other) const {
    return object == other.object && (writes || other.writes);
  }
};

// A process that has not ended, and the access that its next step makes.
struct Ready {
  Process process;
  Access access;
};

// Processes never block: each is ready from the start until it ends.  Only a process's own steps
// can change which access it makes next.
class Program {
 public:
  virtual ~Program() = default;

  virtual std::vector<std::uint32_t> start() const = 0;

  // Returns the processes that have not ended, in the order of their numbers.
  virtual std::vector<Ready> ready(Words state) const = 0;

  // Requires: the process is ready.
  virtual void step(std::vector<std::uint32_t>& state, Process process) const = 0;
};

}  // namespace holdfast::explore
