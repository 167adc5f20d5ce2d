#include "tools/testing/posix/kernel/pipes.h"

#include <bit>
#include <cstring>

#include <sys/eventfd.h>
#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

struct EventCounter final : Description {
  long read(std::span<char> to) override {
    if (to.size() < sizeof count) return -EINVAL;
    if (count == 0) return -EAGAIN;
    const std::uint64_t taken = is_semaphore ? 1 : count;
    count -= taken;
    std::memcpy(to.data(), &taken, sizeof taken);
    return sizeof taken;
  }

  long write(std::string_view bytes) override {
    if (bytes.size() != sizeof count) return -EINVAL;
    const auto added = from_bytes<std::uint64_t>(bytes);
    if (added == UINT64_MAX) return -EINVAL;
    count += added;
    ++writes;
    return sizeof count;
  }

  unsigned events() const override { return count > 0 ? POLLIN | POLLOUT : POLLOUT; }

  std::uint64_t wake_ups(unsigned) const override { return writes; }

  std::uint64_t count = 0;
  std::uint64_t writes = 0;
  bool is_semaphore = false;
};

long make_pipe(Descriptors& descriptors, int* results, int flags) {
  if ((flags & O_DIRECT) != 0) return kNotModelled;
  const auto pipe = std::make_shared<Pipe>();
  return descriptors.add_pair(
      {std::make_shared<PipeEnd>(pipe, O_RDONLY), std::make_shared<PipeEnd>(pipe, O_WRONLY)},
      flags,
      results);
}

long resize_pipe(Pipe& pipe, unsigned wanted) {
  if (wanted > 1 << 20) return -EPERM;
  const std::size_t capacity = std::bit_ceil(std::max<std::size_t>(wanted, kPageBytes));
  return capacity < pipe.bytes.size() ? -EBUSY : static_cast<long>(pipe.capacity = capacity);
}

}  // namespace

void Pipe::put(std::string_view more) {
  bytes += more;
  ++arrivals;
}

void Pipe::drop(std::size_t count) {
  bytes.erase(0, count);
  ++departures;
}

PipeEnd::PipeEnd(std::shared_ptr<Pipe> its_pipe, int access)
    : pipe(std::move(its_pipe)),
      earlier_writers(pipe->writers == 0 ? pipe->writers_opened : 0) {
  flags = access;
  if (is_readable()) {
    ++pipe->readers;
    ++pipe->readers_opened;
  }
  if (is_writable()) {
    ++pipe->writers;
    ++pipe->writers_opened;
  }
}

PipeEnd::~PipeEnd() {
  if (is_readable() && --pipe->readers == 0) ++pipe->departures;
  if (is_writable() && --pipe->writers == 0) ++pipe->arrivals;
}

long PipeEnd::read(std::span<char> to) {
  if (pipe->bytes.empty()) return pipe->writers == 0 ? 0 : -EAGAIN;
  const std::size_t got = pipe->bytes.copy(to.data(), to.size());
  pipe->drop(got);
  return static_cast<long>(got);
}

long PipeEnd::write(std::string_view bytes) {
  if (pipe->readers == 0) return -EPIPE;
  // A write of up to PIPE_BUF bytes is atomic.
  if (pipe->room() < std::min<std::size_t>(bytes.size(), PIPE_BUF)) return -EAGAIN;
  bytes = bytes.substr(0, pipe->room());
  pipe->put(bytes);
  return std::ssize(bytes);
}

unsigned PipeEnd::events() const {
  unsigned all = 0;
  if (is_readable() && !pipe->bytes.empty()) all |= POLLIN;
  if (is_readable() && pipe->writers == 0 && pipe->writers_opened != earlier_writers)
    all |= POLLHUP;
  if (is_writable() && pipe->room() >= PIPE_BUF) all |= POLLOUT;
  if (is_writable() && pipe->readers == 0) all |= POLLERR;
  return all;
}

std::uint64_t PipeEnd::wake_ups(unsigned) const {
  return (is_readable() ? pipe->arrivals : 0) + (is_writable() ? pipe->departures : 0);
}

long open_pipe(const std::shared_ptr<Pipe>& pipe,
               int flags,
               Threads& threads,
               Descriptors& descriptors) {
  const int access = flags & O_ACCMODE;
  const bool blocks = (flags & O_NONBLOCK) == 0;
  if (access == O_WRONLY && !blocks && pipe->readers == 0) return -ENXIO;
  const auto end = std::make_shared<PipeEnd>(pipe, access);
  const std::uint64_t& others = access == O_RDONLY ? pipe->writers_opened : pipe->readers_opened;
  if (blocks && (pipe->readers == 0 || pipe->writers == 0))
    threads.wait([&others, before = others] { return others != before; });
  return descriptors.add(end, flags);
}

long answer_about_pipes(const SystemCall& call, Descriptors& descriptors) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_pipe:
      return make_pipe(descriptors, a[0], 0);
    case SYS_pipe2:
      return make_pipe(descriptors, a[0], a[1]);
    case SYS_fcntl: {
      if (int{a[1]} != F_GETPIPE_SZ && int{a[1]} != F_SETPIPE_SZ) return kNotModelled;
      const auto end = descriptors.find<PipeEnd>(a[0]);
      if (!end) return -EBADF;
      return int{a[1]} == F_SETPIPE_SZ ? resize_pipe(*end->pipe, a[2])
                                       : static_cast<long>(end->pipe->capacity);
    }
    case SYS_eventfd:
      return answer_about_pipes({SYS_eventfd2, {a[0]}}, descriptors);
    case SYS_eventfd2: {
      const auto counter = std::make_shared<EventCounter>();
      counter->count = unsigned{a[0]};
      counter->is_semaphore = (a[1].value & EFD_SEMAPHORE) != 0;
      return descriptors.add(counter, a[1]);
    }
    default:
      return kNotModelled;
  }
}

}  // namespace holdfast::posix
