#include "tools/testing/posix/kernel/descriptors.h"

#include <algorithm>
#include <charconv>

#include <linux/close_range.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tools/testing/posix/kernel/line_file.h"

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

// Returns N for a path such as /dev/fd/N, and otherwise -1.
int descriptor_named_by(std::string_view path) {
  if (path == "/dev/stdin") return STDIN_FILENO;
  if (path == "/dev/stdout") return STDOUT_FILENO;
  if (path == "/dev/stderr") return STDERR_FILENO;
  int number = -1;
  const char* const end = path.data() + path.size();
  for (const std::string_view folder : {"/dev/fd/", "/proc/self/fd/"})
    if (path.starts_with(folder) &&
        std::from_chars(path.data() + folder.size(), end, number).ptr == end)
      return number;
  return -1;
}

}  // namespace

std::string joined(std::span<const iovec> parts) {
  std::string bytes;
  for (const iovec& part : parts)
    bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return bytes;
}

long store_datagram(const std::string& bytes, msghdr& message, int flags) {
  std::size_t copied = 0;
  for (const iovec& part : std::span(message.msg_iov, message.msg_iovlen))
    copied += bytes.copy(static_cast<char*>(part.iov_base), part.iov_len, copied);
  message.msg_flags = copied < bytes.size() ? MSG_TRUNC : 0;
  return static_cast<long>((flags & MSG_TRUNC) != 0 ? bytes.size() : copied);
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
  // A file in /proc/self/fd is a symbolic link, and opening it opens its target again.
  if (const std::shared_ptr<Description> open = find(descriptor_named_by(name)))
    return name.starts_with("/proc/") && (S_ISREG(open->type()) || S_ISDIR(open->type())) ? nullptr
                                                                                          : open;
  if (auto lines = open_line_file(simulator_, name)) return lines;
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
  iovec part{a[1], a[2]};
  msghdr one{.msg_iov = &part, .msg_iovlen = 1};
  msghdr many{.msg_iov = a[1], .msg_iovlen = unsigned{a[2]}};
  switch (call.number) {
    case SYS_read:
      return receive(a[0], one, 0);
    case SYS_readv:
      return receive(a[0], many, 0);
    case SYS_write:
      return send(a[0], one, 0);
    case SYS_writev:
      return send(a[0], many, 0);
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
    case SYS_recvmmsg:
    case SYS_sendmmsg:
      if (!find(a[0])) return -EBADF;
      return find(a[0])->type() == S_IFSOCK ? answer_about_messages(call) : -ENOTSOCK;
    default:
      return kNotModelled;
  }
}

long Descriptors::answer_about_messages(const SystemCall& call) {
  const auto& a = call.arguments;
  if (call.number == SYS_recvmmsg || call.number == SYS_sendmmsg) return transfer_many(call);
  if (call.number == SYS_recvmsg) return receive(a[0], *static_cast<msghdr*>(a[1]), a[2]);
  if (call.number == SYS_sendmsg) return send(a[0], *static_cast<msghdr*>(a[1]), a[2]);
  iovec part{a[1], a[2]};
  msghdr message{.msg_name = a[4], .msg_namelen = a[5], .msg_iov = &part, .msg_iovlen = 1};
  if (call.number == SYS_sendto) return send(a[0], message, a[3]);
  socklen_t* const size = a[5];
  if (message.msg_name != nullptr) message.msg_namelen = *size;
  const long result = receive(a[0], message, a[3]);
  if (message.msg_name != nullptr) *size = message.msg_namelen;
  return result;
}

long Descriptors::transfer_many(const SystemCall& call) {
  const auto& a = call.arguments;
  const bool sends = call.number == SYS_sendmmsg;
  if (!sends && a[4].value != 0) return kNotModelled;
  int flags = int{a[3]} & ~MSG_WAITFORONE;
  long count = 0;
  try {
    for (mmsghdr& each : std::span(static_cast<mmsghdr*>(a[1]), unsigned{a[2]})) {
      const long result =
          sends ? send(a[0], each.msg_hdr, flags) : receive(a[0], each.msg_hdr, flags);
      if (result < 0) return count > 0 ? count : result;
      each.msg_len = static_cast<unsigned>(result);
      ++count;
      if ((int{a[3]} & MSG_WAITFORONE) != 0) flags |= MSG_DONTWAIT;
    }
  } catch (const Threads::Interrupted&) {
    if (count == 0) throw;
  }
  return count;
}

int Descriptors::lowest_free(int least) const {
  while (least < std::ssize(table()) && table()[static_cast<std::size_t>(least)].description)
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

long Descriptors::add_pair(const std::array<std::shared_ptr<Description>, 2>& ends,
                           int flags,
                           int* results) {
  if (lowest_free() < 0 || lowest_free(lowest_free() + 1) < 0) return -EMFILE;
  for (const std::shared_ptr<Description>& end : ends)
    *results++ = static_cast<int>(add(end, flags));
  return 0;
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
  return await(description, event, [&] {
    return (description.events() & (event | POLLERR | POLLHUP)) != 0;
  });
}

bool Descriptors::await(const Description& description,
                        unsigned event,
                        const std::function<bool()>& is_ready) {
  if ((description.flags & O_NONBLOCK) != 0) return false;
  const Duration timeout = event == POLLIN ? description.read_timeout : description.write_timeout;
  try {
    return threads_.wait(is_ready, threads_.now() + timeout);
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

long Descriptors::receive(int descriptor, msghdr& message, int flags) {
  const std::shared_ptr<Description> from = find(descriptor);
  if (!from || !from->is_readable()) return -EBADF;
  if (const long result = from->receive_message(message, flags); result != kNotModelled)
    return result;
  message.msg_controllen = message.msg_namelen = message.msg_flags = 0;
  return receive_bytes(*from, {message.msg_iov, message.msg_iovlen}, flags);
}

long Descriptors::receive_bytes(Description& from, std::span<const iovec> parts, int flags) {
  if (!from.accepts(parts)) return -EINVAL;
  // The model has no socket option that queues errors, so the error queue is always empty.
  if ((flags & MSG_ERRQUEUE) != 0) return -EAGAIN;
  if ((flags & ~(MSG_DONTWAIT | MSG_PEEK | MSG_WAITALL | MSG_NOSIGNAL | MSG_CMSG_CLOEXEC)) != 0)
    return kNotModelled;
  long total = 0;
  try {
    for (const iovec& part : parts) {
      for (std::span rest(static_cast<char*>(part.iov_base), part.iov_len); !rest.empty();) {
        const bool has_more =
            from.type() == S_IFREG || !from.unread().empty() || (flags & MSG_WAITALL) != 0;
        if (total > 0 && (!has_more || (flags & MSG_PEEK) != 0)) return total;
        const long got = receive_some(from, rest, flags);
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

long Descriptors::break_pipe(int flags) {
  if ((flags & MSG_NOSIGNAL) == 0)
    threads_.current().pending.add(signal_info(SIGPIPE, SI_USER, threads_.process().id));
  return -EPIPE;
}

long Descriptors::send(int descriptor, const msghdr& message, int flags) {
  const std::shared_ptr<Description> to = find(descriptor);
  if (!to || !to->is_writable()) return -EBADF;
  if (const long result = to->send_message(message, flags); result != kNotModelled) return result;
  if (message.msg_controllen != 0) return kNotModelled;
  const std::span<const iovec> parts(message.msg_iov, message.msg_iovlen);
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
      if (put < 0 && total == 0) return put == -EPIPE ? break_pipe(flags) : put;
      if (put > 0) total += static_cast<std::size_t>(put);
      if (put <= 0 || !blocks || to->type() == S_IFREG) break;
    }
  } catch (const Threads::Interrupted&) {
    if (total == 0) throw;
  }
  if (total < bytes.size()) threads_.note("writes only {} of {} bytes", total, bytes.size());
  return static_cast<long>(total);
}

void Descriptors::set_status_flags(const std::shared_ptr<Description>& description,
                                   int mask,
                                   int flags) {
  if ((flags & mask & ~description->flags & O_ASYNC) != 0)
    signalling_.emplace_back(description, description->wake_ups(POLLIN));
  description->flags = (description->flags & ~mask) | (flags & mask);
}

std::vector<int> Descriptors::take_owners_to_signal() {
  std::erase_if(signalling_, [](const auto& each) {
    return each.first.expired() || (each.first.lock()->flags & O_ASYNC) == 0;
  });
  std::vector<int> owners;
  for (auto& [description, seen] : signalling_) {
    const std::shared_ptr<Description> open = description.lock();
    if (std::exchange(seen, open->wake_ups(POLLIN)) != open->wake_ups(POLLIN))
      owners.push_back(open->owner);
  }
  return owners;
}

long Descriptors::control(const SystemCall& call) {
  const int command = call.arguments[1];
  const int argument = call.arguments[2];
  const std::shared_ptr<Description> description = find(call.arguments[0]);
  if (!description) return -EBADF;
  Process::Slot& slot = table()[unsigned{call.arguments[0]}];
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
      set_status_flags(description, O_NONBLOCK | O_APPEND | O_DIRECT | O_ASYNC, argument);
      return 0;
    case F_GETOWN_EX:
      return store(call.arguments[2], f_owner_ex{F_OWNER_PID, description->owner});
    case F_SETOWN:
      // A negative id names a process group.
      if (argument < 0) return threads_.decline(call, EINVAL);
      description->owner = argument;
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
    case FIOASYNC:
      set_status_flags(
          description, request == FIONBIO ? O_NONBLOCK : O_ASYNC, *argument != 0 ? ~0 : 0);
      return 0;
    case FIONREAD:
      return store(call.arguments[2], static_cast<int>(description->unread_bytes()));
    case SIOCATMARK:
      return description->type() == S_IFSOCK ? store(call.arguments[2], 0) : -ENOTTY;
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
    case TCSETS:
    case TCSETSW:
    case TCSETSF:
    case TIOCGWINSZ:
    case TIOCSPGRP:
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
