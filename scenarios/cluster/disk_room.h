#pragma once

// The disk space that a member may use, for the judge `bounded`.

#include <cstdint>

#include "protocol/replica/log_image.h"

#include "sim/disk/disk_options.h"

#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

// Returns the disk space that a member may use if every entry has the largest size.  The sum covers
// its log, the erased records that the store may keep, and LevelDB's logs and tables.  Some of
// those files wait to be replaced, and each may end with a whole window of entries.
inline std::uint64_t room_for(const LogImage& image,
                              const ClusterOptions& options,
                              const sim::DiskOptions& disk) {
  const std::uint64_t positions =
      image.first_missing(Position{}).value - image.begin().position.value + 1;
  const std::int64_t buffers = options.write_buffer_bytes + disk.log_padding;
  return (positions + 4 * options.window) * (options.entry_bytes_max + 100) +
         static_cast<std::uint64_t>(2 * options.compact_after_bytes + 8 * buffers);
}

}  // namespace holdfast::scenarios
