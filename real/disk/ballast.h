#pragma once

// The ballast is a file that reserves disk space.  It is deleted when the disk runs full, so that
// the member can keep writing.

#include <cstdint>
#include <string>

#include "protocol/link/journal.h"
#include "protocol/server/ballast_keeper.h"

namespace holdfast::real {

// The real file system's version of BallastKeeper (protocol/server/ballast_keeper.h), the class
// that creates and deletes the ballast.
class Ballast : public BallastKeeper {
 public:
  static constexpr std::uint64_t kBytes = BallastSizes{}.bytes;
  static constexpr std::uint64_t kBytesMax = BallastSizes{}.bytes_max();
  static constexpr std::uint64_t kRemovedBelow = BallastSizes{}.removed_below();
  static constexpr std::uint64_t kMadeAbove = BallastSizes{}.made_above();

  // `journal` must outlive this object.
  Ballast(std::string path, Journal& journal);

  // Deletes the ballast of the data directory that contains `file`.  Unlike
  // BallastKeeper::give_up(), it may be called from any thread.  On return the space is free, even
  // if another thread did the deletion.
  static void give_up_for(const std::string& file);
};

}  // namespace holdfast::real
