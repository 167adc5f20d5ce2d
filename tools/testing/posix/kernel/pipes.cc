#include "tools/testing/posix/kernel/pipes.h"

#include <cstring>

#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

struct PipeEnd final : Description {
  static constexpr std::size_t kCapacity = 64 << 10;

  ~PipeEnd() override {
    if (other != nullptr) other->other = nullptr;
  }

  long read(std::span<char> to) override {
    if (received.empty()) return other == nullptr ? 0 : -EAGAIN;
    const std::size_t got = received.copy(to.data(), to.size());
    received.erase(0, got);
    if (other != nullptr) ++other->departures;
    return static_cast<long>(got);
  }

  long write(std::string_view bytes) override {
    if (other == nullptr) return -EPIPE;
    // A write of up to PIPE_BUF bytes is atomic.
    if (room() < std::min<std::size_t>(bytes.size(), PIPE_BUF)) return -EAGAIN;
    bytes = bytes.substr(0, room());
    other->received += bytes;
    ++other->arrivals;
    return std::ssize(bytes);
  }

  std::string_view unread() const override { return received; }

  unsigned events() const override {
    const int access = flags & O_ACCMODE;
    const unsigned in = received.empty() ? 0 : POLLIN;
    if (other != nullptr) return in | (access != O_RDONLY && room() >= PIPE_BUF ? POLLOUT : 0);
    if (access == O_RDWR) return POLLIN | POLLOUT | POLLHUP | POLLRDHUP;
    return access == O_RDONLY ? in | POLLHUP : POLLOUT | POLLERR;
  }

  std::uint64_t wake_ups(unsigned wanted) const override {
    return arrivals + ((wanted & POLLOUT) != 0 ? departures : 0) + (other == nullptr ? 1 : 0);
  }

  mode_t type() const override { return (flags & O_ACCMODE) == O_RDWR ? S_IFSOCK : S_IFIFO; }

  std::size_t room() const { return kCapacity - other->received.size(); }

  PipeEnd* other = nullptr;
  std::string received;
  std::uint64_t arrivals = 0;
  std::uint64_t departures = 0;
};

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

long make_pair(Descriptors& descriptors, int* results, int flags, std::array<int, 2> access) {
  const std::array ends{std::make_shared<PipeEnd>(), std::make_shared<PipeEnd>()};
  for (std::size_t i = 0; i < ends.size(); ++i) {
    ends[i]->other = ends[1 - i].get();
    ends[i]->flags = access[i];
    results[i] = static_cast<int>(descriptors.add(ends[i], flags));
  }
  return std::min(results[1], 0);
}

}  // namespace

long answer_about_pipes(const SystemCall& call, Descriptors& descriptors) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_pipe:
      return make_pair(descriptors, a[0], 0, {O_RDONLY, O_WRONLY});
    case SYS_pipe2:
      return make_pair(descriptors, a[0], a[1], {O_RDONLY, O_WRONLY});
    case SYS_socketpair:
      if ((int{a[1]} & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) return kNotModelled;
      return make_pair(descriptors, a[3], a[1], {O_RDWR, O_RDWR});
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
