#include "tools/testing/posix/kernel/files/copies.h"

#include <algorithm>

#include <sys/syscall.h>

#include "tools/testing/posix/kernel/files/disk_file.h"
#include "tools/testing/posix/kernel/pipes.h"

namespace holdfast::posix {
namespace {

constexpr std::size_t kCopyBytesMax = 1 << 20;

// One side of a copy.  If `offset` is null, the description's own offset is used and advanced.
struct CopyEnd {
  Argument descriptor;
  off_t* offset = nullptr;
};

// `number` is SYS_readv or SYS_writev.
long transfer_at(Descriptors& descriptors, long number, CopyEnd end, iovec part) {
  if (end.offset == nullptr)
    return descriptors.answer({number, {end.descriptor, {reinterpret_cast<long>(&part)}, {1}}});
  const auto file = descriptors.find<DiskFile>(end.descriptor);
  if (!file) return -EINVAL;
  const long count = number == SYS_readv ? file->read_at(*end.offset, {&part, 1})
                                         : file->write_at(*end.offset, {&part, 1});
  *end.offset += std::max(count, 0L);
  return count;
}

long copy_bytes(Descriptors& descriptors, CopyEnd from, CopyEnd to, std::size_t count) {
  const auto source = descriptors.find<DiskFile>(from.descriptor);
  const off_t at = from.offset != nullptr ? *from.offset : source->seek(0, SEEK_CUR);
  std::string bytes(std::min(count, kCopyBytesMax), '\0');
  iovec part{bytes.data(), bytes.size()};
  const long got = source->read_at(at, {&part, 1});
  if (got <= 0) return got;
  part.iov_len = static_cast<std::size_t>(got);
  const long put = transfer_at(descriptors, SYS_writev, to, part);
  if (put <= 0) return put;
  if (from.offset != nullptr) {
    *from.offset += put;
  } else {
    source->seek(at + put, SEEK_SET);
  }
  return put;
}

bool await_pipe(Descriptors& descriptors, const PipeEnd& end, unsigned event, unsigned flags) {
  return (end.events() & (event | POLLHUP | POLLERR)) != 0 ||
         ((flags & SPLICE_F_NONBLOCK) == 0 && descriptors.await(end, event));
}

// Answers splice(), and tee(), which leaves the bytes in their pipe.
long splice_bytes(const SystemCall& call, Descriptors& descriptors) {
  const auto& a = call.arguments;
  const bool keeps = call.number == SYS_tee;
  const CopyEnd from = keeps ? CopyEnd{a[0]} : CopyEnd{a[0], a[1]};
  const CopyEnd to = keeps ? CopyEnd{a[1]} : CopyEnd{a[2], a[3]};
  std::size_t count = keeps ? a[2] : a[4];
  const unsigned flags = keeps ? a[3] : a[5];
  const std::shared_ptr<Description> source = descriptors.find(from.descriptor);
  const std::shared_ptr<Description> target = descriptors.find(to.descriptor);
  if (!source || !target || !source->is_readable() || !target->is_writable()) return -EBADF;
  const auto in = std::dynamic_pointer_cast<PipeEnd>(source);
  const auto out = std::dynamic_pointer_cast<PipeEnd>(target);
  if ((in && from.offset != nullptr) || (out && to.offset != nullptr)) return -ESPIPE;
  if (in && out ? in->pipe == out->pipe : keeps || (!in && !out) || (target->flags & O_APPEND) != 0)
    return -EINVAL;
  if (in && !await_pipe(descriptors, *in, POLLIN, flags)) return -EAGAIN;
  if (out && !await_pipe(descriptors, *out, POLLOUT, flags)) return -EAGAIN;
  if (out && out->pipe->readers == 0) return descriptors.break_pipe(0);
  if (out) count = std::min(count, out->pipe->room());
  std::string bytes = in ? in->pipe->bytes.substr(0, count) : std::string(count, '\0');
  long moved = std::ssize(bytes);
  if (moved > 0 && !(in && out))
    moved = transfer_at(
        descriptors, in ? SYS_writev : SYS_readv, in ? to : from, {bytes.data(), bytes.size()});
  if (moved <= 0) return moved;
  bytes.resize(static_cast<std::size_t>(moved));
  if (out) out->pipe->put(bytes);
  if (in && !keeps) in->pipe->drop(bytes.size());
  return moved;
}

}  // namespace

long answer_about_copies(const SystemCall& call, Descriptors& descriptors) {
  if (call.number == SYS_splice || call.number == SYS_tee) return splice_bytes(call, descriptors);
  if (call.number == SYS_vmsplice) {
    const auto end = descriptors.find<PipeEnd>(call.arguments[0]);
    if (!end) return -EBADF;
    if (!await_pipe(descriptors, *end, end->is_writable() ? POLLOUT : POLLIN, call.arguments[3]))
      return -EAGAIN;
    return descriptors.answer({end->is_writable() ? SYS_writev : SYS_readv, call.arguments});
  }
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
