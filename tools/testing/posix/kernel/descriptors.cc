#include "tools/testing/posix/kernel/descriptors.h"

#include <algorithm>

#include <linux/close_range.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

struct Device final : Description {
  long read(std::span<char> to) override {
    if (random != nullptr) return random->fill_randomly(to);
    if (gives_zeros) std::ranges::fill(to, 0);
    return gives_zeros ? std::ssize(to) : 0;
  }

  long write(std::string_view bytes) override { return std::ssize(bytes); }

  bool can_wait() const override { return has_queue; }

  MachineCalls* random = nullptr;
  bool has_queue = false;
  bool gives_zeros = false;
};

struct Console final : Description {
  Console(Simulator& its_simulator, std::shared_ptr<std::string> its_copy)
      : simulator(its_simulator),
        copy(std::move(its_copy)) {}

  long read(std::span<char>) override { return 0; }

  long write(std::string_view bytes) override {
    constexpr std::size_t kLineMax = 400;
    constexpr std::size_t kCopyMax = 64 << 20;
    if (copy && copy->size() + bytes.size() > kCopyMax) return -EFBIG;
    if (copy) *copy += bytes;
    for (const char c : bytes) {
      if (c == '\n') on_close();
      if (c != '\n' && line.size() < kLineMax) line += c;
    }
    return std::ssize(bytes);
  }

  void on_close() override {
    if (!line.empty()) simulator.print(std::exchange(line, ""));
  }

  Simulator& simulator;
  const std::shared_ptr<std::string> copy;
  std::string line;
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

Descriptors::Descriptors(Simulator& simulator, Threads& threads, MachineCalls& machine)
    : simulator_(simulator),
      threads_(threads),
      machine_(machine) {
  table() = standard(nullptr);
}

std::vector<Process::Slot> Descriptors::standard(std::shared_ptr<std::string> output) {
  return {{std::make_shared<Device>()},
          {std::make_shared<Console>(simulator_, std::move(output))},
          {std::make_shared<Console>(simulator_, nullptr)}};
}

void Descriptors::flush_output() {
  for (const int descriptor : {1, 2})
    if (const auto console = find<Console>(descriptor)) console->on_close();
}

std::shared_ptr<Description> Descriptors::device(const char* path) {
  const std::string_view name = path != nullptr ? path : "";
  if (name == "/dev/stdout" || name == "/dev/stderr") return find(name == "/dev/stdout" ? 1 : 2);
  const bool is_random = name == "/dev/urandom" || name == "/dev/random";
  if (!is_random && name != "/dev/null" && name != "/dev/zero") return nullptr;
  auto device = std::make_shared<Device>();
  device->random = is_random ? &machine_ : nullptr;
  device->has_queue = name == "/dev/random";
  device->gives_zeros = name == "/dev/zero";
  return device;
}

long Descriptors::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  const iovec one[]{{a[1], a[2]}};
  switch (call.number) {
    case SYS_read:
      return receive(a[0], one, 0);
    case SYS_readv:
      return receive(a[0], parts_of(a[1], a[2]), 0);
    case SYS_write:
      return send(a[0], one, 0);
    case SYS_writev:
      return send(a[0], parts_of(a[1], a[2]), 0);
    case SYS_close:
      return close(a[0]);
    case SYS_close_range:
      return close_range(a[0], a[1], a[2]);
    case SYS_dup:
      return find(a[0]) ? add(find(a[0]), 0) : -EBADF;
    case SYS_dup2:
      return duplicate(a[0], a[1], 0);
    case SYS_dup3:
      return int{a[0]} == int{a[1]} ? -EINVAL : duplicate(a[0], a[1], a[2]);
    case SYS_fcntl:
      return control(call);
    case SYS_ioctl:
      return control_device(call);
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_sendto:
    case SYS_sendmsg:
      if (!find(a[0])) return -EBADF;
      return find(a[0])->type() == S_IFSOCK ? answer_about_messages(call) : -ENOTSOCK;
    default:
      return kNotModelled;
  }
}

long Descriptors::answer_about_messages(const SystemCall& call) {
  const auto& a = call.arguments;
  const iovec one[]{{a[1], a[2]}};
  msghdr* const message = a[1];
  if (call.number == SYS_sendto) return send(a[0], one, a[3]);
  if (call.number == SYS_recvfrom) {
    if (a[4].value != 0) *static_cast<socklen_t*>(a[5]) = 0;
    return receive(a[0], one, a[3]);
  }
  const std::span<const iovec> parts(message->msg_iov, message->msg_iovlen);
  if (call.number == SYS_sendmsg)
    return message->msg_controllen != 0 ? kNotModelled : send(a[0], parts, a[2]);
  message->msg_controllen = message->msg_namelen = message->msg_flags = 0;
  return receive(a[0], parts, a[2]);
}

int Descriptors::lowest_free(int least) const {
  while (find(least))
    ++least;
  return static_cast<rlim_t>(least) < machine_.limit_of(RLIMIT_NOFILE).rlim_cur ? least : -EMFILE;
}

long Descriptors::add(const std::shared_ptr<Description>& description, int flags, int least) {
  least = lowest_free(least);
  if (least < 0) return least;
  const auto at = static_cast<std::size_t>(least);
  table().resize(std::max(table().size(), at + 1));
  table()[at] = {description, (flags & O_CLOEXEC) != 0};
  description->flags |= flags & O_NONBLOCK;
  return least;
}

long Descriptors::close(int descriptor) {
  if (!find(descriptor)) return -EBADF;
  std::exchange(table()[static_cast<std::size_t>(descriptor)], {}).description->on_close();
  return 0;
}

long Descriptors::close_range(unsigned first, unsigned last, int flags) {
  if (first > last) return -EINVAL;
  for (unsigned each = first; each <= last && each < table().size(); ++each) {
    table()[each].closes_on_exec = true;
    if ((flags & CLOSE_RANGE_CLOEXEC) == 0) close(static_cast<int>(each));
  }
  return 0;
}

void Descriptors::close_all(bool only_those_that_close_on_exec) {
  for (std::size_t each = 0; each < table().size(); ++each)
    if (table()[each].closes_on_exec || !only_those_that_close_on_exec)
      close(static_cast<int>(each));
}

long Descriptors::duplicate(int from, int to, int flags) {
  const std::shared_ptr<Description> description = find(from);
  if (!description || static_cast<rlim_t>(to) >= machine_.limit_of(RLIMIT_NOFILE).rlim_cur)
    return -EBADF;
  if (from == to) return to;
  close(to);
  return add(description, flags, to);
}

bool Descriptors::await(const Description& description, unsigned event) {
  if ((description.flags & O_NONBLOCK) != 0) return false;
  const Duration timeout = event == POLLIN ? description.read_timeout : description.write_timeout;
  try {
    return threads_.wait([&] { return (description.events() & (event | POLLERR | POLLHUP)) != 0; },
                         threads_.now() + timeout);
  } catch (Threads::Interrupted& interruption) {
    interruption.may_restart = timeout == Duration::max();
    throw;
  }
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
  if (!from || !from->is_readable()) return -EBADF;
  if (!from->accepts(parts)) return -EINVAL;
  // The model has no socket option that queues errors, so the error queue is always empty.
  if ((flags & MSG_ERRQUEUE) != 0) return -EAGAIN;
  if ((flags & ~(MSG_DONTWAIT | MSG_PEEK | MSG_WAITALL | MSG_NOSIGNAL | MSG_CMSG_CLOEXEC)) != 0)
    return kNotModelled;
  long total = 0;
  try {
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
  } catch (const Threads::Interrupted&) {
    if (total == 0) throw;
  }
  return total;
}

long Descriptors::send(int descriptor, std::span<const iovec> parts, int flags) {
  const std::shared_ptr<Description> to = find(descriptor);
  if (!to || !to->is_writable()) return -EBADF;
  if (!to->accepts(parts)) return -EINVAL;
  if ((flags & ~(MSG_DONTWAIT | MSG_NOSIGNAL | MSG_MORE | MSG_EOR)) != 0) return kNotModelled;
  const bool blocks = (flags & MSG_DONTWAIT) == 0 && (to->flags & O_NONBLOCK) == 0;
  const std::string bytes = joined(parts);
  if (bytes.empty() && to->type() != S_IFSOCK) return 0;
  std::size_t total = 0;
  try {
    while (total < bytes.size() || bytes.empty()) {
      const long put = to->write(std::string_view(bytes).substr(total));
      if (put == -EAGAIN && blocks && await(*to, POLLOUT)) continue;
      if (put == -EPIPE && total == 0 && (flags & MSG_NOSIGNAL) == 0)
        threads_.current().pending.add(signal_info(SIGPIPE, SI_USER, threads_.process().id));
      if (put < 0 && total == 0) return put;
      if (put > 0) total += static_cast<std::size_t>(put);
      if (put <= 0 || !blocks || to->type() == S_IFREG) break;
    }
  } catch (const Threads::Interrupted&) {
    if (total == 0) throw;
  }
  if (total < bytes.size()) threads_.note("writes only {} of {} bytes", total, bytes.size());
  return static_cast<long>(total);
}

long Descriptors::control(const SystemCall& call) {
  const int command = call.arguments[1];
  const int argument = call.arguments[2];
  const std::shared_ptr<Description> description = find(call.arguments[0]);
  if (!description) return -EBADF;
  Process::Slot& slot = table()[unsigned{call.arguments[0]}];
  constexpr int kChangeable = O_NONBLOCK | O_APPEND | O_DIRECT;
  switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
      return argument < 0 ? -EINVAL
                          : add(description, command == F_DUPFD ? 0 : O_CLOEXEC, argument);
    case F_GETFD:
      return slot.closes_on_exec ? FD_CLOEXEC : 0;
    case F_SETFD:
      slot.closes_on_exec = (argument & FD_CLOEXEC) != 0;
      return 0;
    case F_GETFL:
      return description->flags;
    case F_SETFL:
      if ((argument & O_ASYNC) != 0) return kNotModelled;
      description->flags = (description->flags & ~kChangeable) | (argument & kChangeable);
      return 0;
    case F_SET_RW_HINT:
      return 0;
    default:
      return threads_.decline(call, EINVAL);
  }
}

long Descriptors::control_device(const SystemCall& call) {
  const unsigned request = call.arguments[1];
  int* const argument = call.arguments[2];
  const std::shared_ptr<Description> description = find(call.arguments[0]);
  if (!description) return -EBADF;
  switch (request) {
    case FIONBIO:
      description->flags = (description->flags & ~O_NONBLOCK) | (*argument != 0 ? O_NONBLOCK : 0);
      return 0;
    case FIONREAD:
      if (description->type() == S_IFREG) return -ENOTTY;
      *argument = static_cast<int>(description->unread().size());
      return 0;
    case TIOCOUTQ:
      if (description->type() != S_IFSOCK) return -ENOTTY;
      *argument = static_cast<int>(description->unsent());
      return 0;
    case FIOCLEX:
    case FIONCLEX:
      table()[unsigned{call.arguments[0]}].closes_on_exec = request == FIOCLEX;
      return 0;
    // No simulated descriptor is a terminal, so these requests for terminals always fail.
    case TCGETS:
    case TIOCGWINSZ:
    case TIOCGPGRP:
      return -ENOTTY;
    case FICLONE:
    case FICLONERANGE:
      return threads_.decline(call, EOPNOTSUPP);
    default:
      return threads_.decline(call, ENOTTY);
  }
}

}  // namespace holdfast::posix
