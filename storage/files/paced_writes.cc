#include "storage/files/paced_writes.h"

#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

namespace holdfast::storage {
namespace {

// This is the size of a page in the kernel's cache.
constexpr std::uint64_t kPageBytes = 4096;

}  // namespace

int PacedWrites::wrote(OpenFile& file, std::uint64_t end) {
  end -= end % kPageBytes;
  if (end < begun_ + lowered(Limit::kFilePiece, kPieceBytes)) return 0;
  const bool is_first = before_ == begun_;
  const int error = is_first ? 0 : file.write_back(before_, begun_, WriteBack::kFinish);
  before_ = std::exchange(begun_, end);
  HOLDFAST_CHECK(before_ < begun_ && before_ % kPageBytes == 0, before_, begun_);
  return error != 0 ? error : file.write_back(before_, begun_, WriteBack::kBegin);
}

}  // namespace holdfast::storage
