#include "tools/testing/posix/kernel/files/copies.h"

#include <algorithm>

#include <sys/syscall.h>

#include "tools/testing/posix/kernel/files/disk_file.h"

namespace holdfast::posix {
namespace {

constexpr std::size_t kCopyBytesMax = 1 << 20;

// One side of a copy.  If `offset` is null, the description's own offset is used and advanced.
struct CopyEnd {
  Argument descriptor;
  off_t* offset = nullptr;
};

long copy_bytes(Descriptors& descriptors, CopyEnd from, CopyEnd to, std::size_t count) {
  const auto source = descriptors.find<DiskFile>(from.descriptor);
  const off_t at = from.offset != nullptr ? *from.offset : source->seek(0, SEEK_CUR);
  std::string bytes(std::min(count, kCopyBytesMax), '\0');
  iovec part{bytes.data(), bytes.size()};
  const long got = source->read_at(at, {&part, 1});
  if (got <= 0) return got;
  part.iov_len = static_cast<std::size_t>(got);
  const long put =
      to.offset != nullptr
          ? descriptors.find<DiskFile>(to.descriptor)->write_at(*to.offset, {&part, 1})
          : descriptors.answer({SYS_writev, {to.descriptor, {reinterpret_cast<long>(&part)}, {1}}});
  if (put <= 0) return put;
  if (to.offset != nullptr) *to.offset += put;
  if (from.offset != nullptr) {
    *from.offset += put;
  } else {
    source->seek(at + put, SEEK_SET);
  }
  return put;
}

}  // namespace

long answer_about_copies(const SystemCall& call, Descriptors& descriptors) {
  if (call.number != SYS_sendfile && call.number != SYS_copy_file_range) return kNotModelled;
  const auto& a = call.arguments;
  const bool sends = call.number == SYS_sendfile;
  const CopyEnd from = sends ? CopyEnd{a[1], a[2]} : CopyEnd{a[0], a[1]};
  const CopyEnd to = sends ? CopyEnd{a[0]} : CopyEnd{a[2], a[3]};
  const std::shared_ptr<Description> source = descriptors.find(from.descriptor);
  const std::shared_ptr<Description> target = descriptors.find(to.descriptor);
  if (!source || !target || !source->is_readable() || !target->is_writable()) return -EBADF;
  if (source->type() != S_IFREG) return -EINVAL;
  if (!sends && (target->type() != S_IFREG || unsigned{a[5]} != 0)) return -EINVAL;
  if ((target->flags & O_APPEND) != 0) return sends ? -EINVAL : -EBADF;
  return copy_bytes(descriptors, from, to, sends ? a[3] : a[4]);
}

}  // namespace holdfast::posix
