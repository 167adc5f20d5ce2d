#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/env/files.h"

namespace holdfast::storage {

// Sends a file to the disk in pieces of kPieceBytes while it is being written from start to end, so
// that the disk never has much to write at once.  Otherwise a sync of another file would have to
// wait until all of it is written.
class PacedWrites {
 public:
  static constexpr std::size_t kPieceBytes = 256 << 10;

  // The file is written up to there; of the page that is not full the rest is waited for.  Waits
  // for the piece before the last.  Returns an errno.
  int wrote(OpenFile& file, std::uint64_t end);

 private:
  // The piece that the disk was last told to write.
  std::uint64_t before_ = 0;
  std::uint64_t begun_ = 0;
};

}  // namespace holdfast::storage
