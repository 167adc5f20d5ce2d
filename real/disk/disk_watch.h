#pragma once

// Monitors the free space of a real file system.

#include <string>

#include "protocol/client/health.h"
#include "protocol/server/disk_gauge.h"

#include "real/ports/event_loop.h"

namespace holdfast::real {

// A DiskGauge (which periodically checks whether a disk is nearly full or unresponsive), plus the
// function that measures free space on this machine.
class DiskWatch : public DiskGauge {
 public:
  using DiskGauge::DiskGauge;

  // Returns a function that measures the free space of the file system that contains `directory`.
  static FreeBytes free_bytes_of(std::string directory);
};

}  // namespace holdfast::real
