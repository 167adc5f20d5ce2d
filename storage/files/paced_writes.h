#pragma once

// Spreads the disk writes of a large file over time.

#include <cstddef>
#include <cstdint>

#include "protocol/env/files.h"

namespace holdfast::storage {

// Sends a file to the disk in pieces of kPieceBytes while it is being written from start to end, so
// that the disk never has much to write at once.  Otherwise a sync of another file would have to
// wait until the whole large file is on the disk.
class PacedWrites {
 public:
  static constexpr std::size_t kPieceBytes = 256 << 10;

  // Reports that the file has been written up to the offset `end`.  Once a full piece has
  // accumulated, this waits until the previous piece is on the disk and starts writing back the new
  // one.  A partly filled last page is left for a later call.  Returns 0 or an errno value.
  int wrote(OpenFile& file, std::uint64_t end);

 private:
  // The most recent piece whose write-back was started spans the offsets from `before_` to
  // `begun_`.
  std::uint64_t before_ = 0;
  std::uint64_t begun_ = 0;
};

}  // namespace holdfast::storage
