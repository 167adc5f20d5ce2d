#include "tools/testing/posix/kernel/descriptors.h"

#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

struct Device final : Description {
  long read(std::span<char> to) override {
    return random != nullptr ? random->fill_randomly(to) : 0;
  }

  long write(std::string_view bytes) override {
    if (console != nullptr) console->print(bytes);
    return std::ssize(bytes);
  }

  ProcessCalls* random = nullptr;
  Simulator* console = nullptr;
};

std::span<const iovec> parts_of(const iovec* first, unsigned count) {
  return {first, count};
}

}  // namespace

std::string joined(std::span<const iovec> parts) {
  std::string bytes;
  for (const iovec& part : parts)
    bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return bytes;
}

Descriptors::Descriptors(Simulator& simulator, Threads& threads, ProcessCalls& process)
    : threads_(threads),
      process_(process) {
  const auto console = std::make_shared<Device>();
  console->console = &simulator;
  table_.assign(3, {console});
}

std::shared_ptr<Description> Descriptors::device(std::string_view path) {
  if (path != "/dev/null" && path != "/dev/urandom" && path != "/dev/random") return nullptr;
  auto device = std::make_shared<Device>();
  if (path != "/dev/null") device->random = &process_;
  return device;
}

long Descriptors::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  const iovec one[]{{a[1], a[2]}};
  msghdr* const message = a[1];
  switch (call.number) {
    case SYS_read:
      return receive(a[0], one, 0);
    case SYS_readv:
      return receive(a[0], parts_of(a[1], a[2]), 0);
    case SYS_recvfrom:
      if (a[4].value != 0) *static_cast<socklen_t*>(a[5]) = 0;
      return receive(a[0], one, a[3]);
    case SYS_recvmsg:
      message->msg_controllen = message->msg_namelen = message->msg_flags = 0;
      return receive(a[0], {message->msg_iov, message->msg_iovlen}, a[2]);
    case SYS_write:
      return send(a[0], one, 0);
    case SYS_writev:
      return send(a[0], parts_of(a[1], a[2]), 0);
    case SYS_sendto:
      return send(a[0], one, a[3]);
    case SYS_sendmsg:
      if (message->msg_controllen != 0) return kNotModelled;
      return send(a[0], {message->msg_iov, message->msg_iovlen}, a[2]);
    case SYS_close:
      if (!find(a[0])) return -EBADF;
      table_[unsigned{a[0]}] = {};
      return 0;
    case SYS_dup:
      return control(a[0], F_DUPFD, {});
    case SYS_dup2:
      return duplicate(a[0], a[1], 0);
    case SYS_dup3:
      return duplicate(a[0], a[1], a[2]);
    case SYS_fcntl:
      return control(a[0], a[1], a[2]);
    case SYS_ioctl:
      return control_device(a[0], a[1], a[2]);
    default:
      return kNotModelled;
  }
}

long Descriptors::add(const std::shared_ptr<Description>& description, int flags, int least) {
  while (find(least))
    ++least;
  if (least < 0 || least >= ProcessCalls::kDescriptorsMax) return -EMFILE;
  const auto at = static_cast<std::size_t>(least);
  table_.resize(std::max(table_.size(), at + 1));
  table_[at] = {description, (flags & O_CLOEXEC) != 0};
  description->flags |= flags & O_NONBLOCK;
  return least;
}

long Descriptors::duplicate(int from, int to, int flags) {
  const std::shared_ptr<Description> description = find(from);
  if (!description) return -EBADF;
  if (find(to)) table_[static_cast<std::size_t>(to)] = {};
  return add(description, flags, to);
}

bool Descriptors::await(const Description& description, unsigned event) {
  if ((description.flags & O_NONBLOCK) != 0) return false;
  return threads_.wait(
      [&] { return (description.events() & (event | POLLERR | POLLHUP)) != 0; },
      threads_.now() + (event == POLLIN ? description.read_timeout : description.write_timeout));
}

long Descriptors::receive_some(Description& from, std::span<char> to, int flags) {
  while (true) {
    if ((flags & MSG_PEEK) != 0 && !from.unread().empty())
      return static_cast<long>(from.unread().copy(to.data(), to.size()));
    const long got = from.read(to);
    if (got != -EAGAIN || (flags & MSG_DONTWAIT) != 0 || !await(from, POLLIN)) return got;
  }
}

long Descriptors::receive(int descriptor, std::span<const iovec> parts, int flags) {
  const std::shared_ptr<Description> from = find(descriptor);
  if (!from || (from->flags & O_ACCMODE) == O_WRONLY) return -EBADF;
  if ((flags & ~(MSG_DONTWAIT | MSG_PEEK | MSG_WAITALL | MSG_NOSIGNAL | MSG_CMSG_CLOEXEC)) != 0)
    return kNotModelled;
  long total = 0;
  for (const iovec& part : parts) {
    for (std::span rest(static_cast<char*>(part.iov_base), part.iov_len); !rest.empty();) {
      const bool has_more =
          from->type() == S_IFREG || !from->unread().empty() || (flags & MSG_WAITALL) != 0;
      if (total > 0 && (!has_more || (flags & MSG_PEEK) != 0)) return total;
      const long got = receive_some(*from, rest, flags);
      if (got <= 0) return total > 0 ? total : got;
      total += got;
      rest = rest.subspan(static_cast<std::size_t>(got));
    }
  }
  return total;
}

long Descriptors::send(int descriptor, std::span<const iovec> parts, int flags) {
  const std::shared_ptr<Description> to = find(descriptor);
  if (!to || (to->flags & O_ACCMODE) == O_RDONLY) return -EBADF;
  if ((flags & ~(MSG_DONTWAIT | MSG_NOSIGNAL | MSG_MORE)) != 0) return kNotModelled;
  const bool blocks = (flags & MSG_DONTWAIT) == 0 && (to->flags & O_NONBLOCK) == 0;
  const std::string bytes = joined(parts);
  std::size_t total = 0;
  while (total < bytes.size()) {
    const long put = to->write(std::string_view(bytes).substr(total));
    if (put == -EAGAIN && blocks && await(*to, POLLOUT)) continue;
    if (put == -EPIPE && total == 0 && (flags & MSG_NOSIGNAL) == 0) process_.raise_broken_pipe();
    if (put < 0 && total == 0) return put;
    if (put > 0) total += static_cast<std::size_t>(put);
    if (put < 0 || !blocks || to->type() == S_IFREG) break;
  }
  if (total < bytes.size()) threads_.note("writes only {} of {} bytes", total, bytes.size());
  return static_cast<long>(total);
}

long Descriptors::control(int descriptor, int command, Argument argument) {
  const std::shared_ptr<Description> description = find(descriptor);
  if (!description) return -EBADF;
  Slot& slot = table_[static_cast<std::size_t>(descriptor)];
  constexpr int kChangeable = O_NONBLOCK | O_APPEND;
  switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
      return add(description, command == F_DUPFD ? 0 : O_CLOEXEC, argument);
    case F_GETFD:
      return slot.closes_on_exec ? FD_CLOEXEC : 0;
    case F_SETFD:
      slot.closes_on_exec = (argument.value & FD_CLOEXEC) != 0;
      return 0;
    case F_GETFL:
      return description->flags;
    case F_SETFL:
      if ((argument.value & O_ASYNC) != 0) return kNotModelled;
      description->flags = (description->flags & ~kChangeable) | (int{argument} & kChangeable);
      return 0;
    // Record locks conflict only between processes, and a simulated machine has one process.  So
    // F_GETLK finds no lock, and setting a lock always succeeds.
    case F_GETLK:
      static_cast<struct flock*>(argument)->l_type = F_UNLCK;
      return 0;
    case F_SETLK:
    case F_SETLKW:
    case F_SET_RW_HINT:
      return 0;
    default:
      return kNotModelled;
  }
}

long Descriptors::control_device(int descriptor, unsigned request, int* argument) {
  const std::shared_ptr<Description> description = find(descriptor);
  if (!description) return -EBADF;
  switch (request) {
    case FIONBIO:
      description->flags = (description->flags & ~O_NONBLOCK) | (*argument != 0 ? O_NONBLOCK : 0);
      return 0;
    case FIONREAD:
      if (description->type() == S_IFREG) return -ENOTTY;
      *argument = static_cast<int>(description->unread().size());
      return 0;
    case FIOCLEX:
      return control(descriptor, F_SETFD, {FD_CLOEXEC});
    case TCGETS:
    case TIOCGWINSZ:
    case FS_IOC_GETVERSION:
      return -ENOTTY;
    default:
      return kNotModelled;
  }
}

}  // namespace holdfast::posix
