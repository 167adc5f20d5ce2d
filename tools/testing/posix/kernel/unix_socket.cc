#include "tools/testing/posix/kernel/unix_socket.h"

#include <algorithm>
#include <cstring>

namespace holdfast::posix {
namespace {

constexpr std::size_t kQueuedBytesMax = 208 << 10;
constexpr std::size_t kDatagramsMax = 256;
constexpr std::size_t kPassedMax = 253;

}  // namespace

UnixSocket::UnixSocket(Threads& threads, Descriptors& descriptors, const Finder& find, int its_kind)
    : kind(its_kind),
      options(AF_UNIX, its_kind),
      threads_(threads),
      descriptors_(descriptors),
      find_(find) {
  credentials = own_credentials();
}

UnixSocket::~UnixSocket() {
  const std::shared_ptr<UnixSocket> other = peer_.lock();
  if (!other || kind == SOCK_DGRAM) return;
  other->has_input_ended_ = other->has_output_ended_ = true;
  if (!packets_.empty() || is_queued) other->error = ECONNRESET;
  ++other->arrivals;
}

void UnixSocket::point_at(const std::shared_ptr<UnixSocket>& other) {
  peer_ = other;
  peer_address = other->address;
  peer_credentials = other->credentials;
  ++arrivals;
}

long UnixSocket::shut_down(int how) {
  if (how < SHUT_RD || how > SHUT_RDWR) return -EINVAL;
  const std::shared_ptr<UnixSocket> other = kind == SOCK_DGRAM ? nullptr : peer_.lock();
  has_input_ended_ = has_input_ended_ || how != SHUT_WR;
  has_output_ended_ = has_output_ended_ || how != SHUT_RD;
  ++arrivals;
  if (!other) return 0;
  other->has_output_ended_ = other->has_output_ended_ || has_input_ended_;
  other->has_input_ended_ = other->has_input_ended_ || has_output_ended_;
  ++other->arrivals;
  return 0;
}

std::size_t UnixSocket::unread_bytes() const {
  return kind == SOCK_DGRAM && !packets_.empty() ? packets_.front().bytes.size() : queued_bytes_;
}

bool UnixSocket::has_room() const {
  return queued_bytes_ < kQueuedBytesMax &&
         (kind == SOCK_STREAM || packets_.size() < kDatagramsMax);
}

unsigned UnixSocket::events() const {
  unsigned all = packets_.empty() && queue.empty() ? 0 : POLLIN;
  if (error != 0) all |= POLLERR;
  if (has_input_ended_) all |= POLLIN | POLLRDHUP | (has_output_ended_ ? POLLHUP : 0);
  if (is_listening) return all;
  if (kind != SOCK_DGRAM && peer_address.empty()) all |= POLLHUP;
  const std::shared_ptr<UnixSocket> other = peer_.lock();
  return !other || other->has_room() ? all | POLLOUT : all;
}

std::uint64_t UnixSocket::wake_ups(unsigned wanted) const {
  return arrivals + ((wanted & POLLOUT) != 0 ? departures_ : 0);
}

long UnixSocket::await_packet(int how) {
  while (packets_.empty()) {
    if (error != 0) return -std::exchange(error, 0);
    if (has_input_ended_) return 0;
    if ((how & MSG_DONTWAIT) != 0 || !descriptors_.await(*this, POLLIN)) return -EAGAIN;
  }
  return 1;
}

void UnixSocket::take(Packet& got, std::size_t wanted, int how) {
  const bool peeks = (how & MSG_PEEK) != 0;
  got.from = packets_.front().from;
  got.sender = packets_.front().sender;
  for (auto next = packets_.begin(); next != packets_.end();) {
    if (options.has(SocketOptions::kPassCredentials) && next->sender.pid != got.sender.pid) break;
    const std::size_t all = next->bytes.size();
    const std::size_t count = kind == SOCK_STREAM ? std::min(all, wanted - got.bytes.size()) : all;
    got.bytes.append(next->bytes, 0, count);
    got.passed = peeks ? next->passed : std::exchange(next->passed, {});
    if (peeks) {
      ++next;
    } else {
      queued_bytes_ -= count;
      next->bytes.erase(0, count);
      if (count == all) next = packets_.erase(next);
    }
    if (kind != SOCK_STREAM || got.bytes.size() == wanted || !got.passed.empty()) break;
  }
  if (const std::shared_ptr<UnixSocket> other = peer_.lock()) ++other->departures_;
}

void UnixSocket::store_control(const Packet& packet, msghdr& message, int how) {
  const std::size_t room = message.msg_control == nullptr ? 0 : message.msg_controllen;
  std::string control;
  const auto add_item = [&](int item_type, const std::string& data) {
    control += bytes_of(cmsghdr{CMSG_LEN(data.size()), SOL_SOCKET, item_type}) + data;
    control.resize(CMSG_ALIGN(control.size()));
  };
  if (options.has(SocketOptions::kPassCredentials)) {
    if (room < CMSG_LEN(sizeof(ucred))) {
      message.msg_flags |= MSG_CTRUNC;
    } else {
      add_item(SCM_CREDENTIALS, bytes_of(packet.sender));
    }
  }
  // As on Linux, a descriptor for which the receiver has no room is closed.
  std::string numbers;
  for (const std::shared_ptr<Description>& passed : packet.passed) {
    if (control.size() + CMSG_LEN(numbers.size() + sizeof(int)) > room ||
        descriptors_.lowest_free() < 0) {
      message.msg_flags |= MSG_CTRUNC;
      break;
    }
    const long number = descriptors_.add(passed, (how & MSG_CMSG_CLOEXEC) != 0 ? O_CLOEXEC : 0);
    numbers += bytes_of(static_cast<int>(number));
  }
  if (!numbers.empty()) add_item(SCM_RIGHTS, numbers);
  message.msg_controllen = control.copy(static_cast<char*>(message.msg_control), room);
}

long UnixSocket::receive_message(msghdr& message, int how) {
  if ((how & (MSG_OOB | MSG_ERRQUEUE)) != 0) return kNotModelled;
  if (kind != SOCK_DGRAM && peer_address.empty()) return kind == SOCK_STREAM ? -EINVAL : -ENOTCONN;
  const std::span<const iovec> parts(message.msg_iov, message.msg_iovlen);
  std::size_t wanted = 0;
  for (const iovec& part : parts)
    wanted += part.iov_len;
  const long state = wanted == 0 && kind == SOCK_STREAM ? 0 : await_packet(how);
  if (state < 0) return state;
  Packet got;
  if (state > 0) take(got, wanted, how);
  try {
    while (kind == SOCK_STREAM && (how & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL &&
           got.bytes.size() < wanted && got.passed.empty() && await_packet(how) > 0)
      take(got, wanted, how);
  } catch (const Threads::Interrupted&) {
    // The bytes that have come so far are the result.
  }
  const bool has_name = got.from.size() > sizeof(sa_family_t);
  store_address(has_name ? got.from : "", message.msg_name, &message.msg_namelen);
  const long result = store_datagram(got.bytes, message, how);
  store_control(got, message, how);
  return result;
}

long UnixSocket::read_control(const msghdr& message, Packet& packet) const {
  std::string_view rest(static_cast<const char*>(message.msg_control), message.msg_controllen);
  while (rest.size() >= sizeof(cmsghdr)) {
    const auto* const head = reinterpret_cast<const cmsghdr*>(rest.data());
    if (head->cmsg_len < sizeof(cmsghdr) || head->cmsg_len > rest.size()) return -EINVAL;
    // A process can only send its own credentials, and each packet has those anyway.
    if (head->cmsg_level == SOL_SOCKET && head->cmsg_type != SCM_CREDENTIALS) {
      if (head->cmsg_type != SCM_RIGHTS) return -EINVAL;
      for (std::size_t at = sizeof(cmsghdr); at + sizeof(int) <= head->cmsg_len; at += sizeof(int))
        if (!packet.passed.emplace_back(descriptors_.find(from_bytes<int>(rest.substr(at)))))
          return -EBADF;
    }
    rest.remove_prefix(std::min<std::size_t>(CMSG_ALIGN(head->cmsg_len), rest.size()));
  }
  return packet.passed.size() > kPassedMax ? -EINVAL : 0;
}

void UnixSocket::add(Packet packet) {
  queued_bytes_ += packet.bytes.size();
  packets_.push_back(std::move(packet));
  ++arrivals;
}

// The wait holds no strong reference to the receiver, so that another thread can close it.
bool UnixSocket::await_room(const std::weak_ptr<UnixSocket>& at, int how) {
  const auto can_go_on = [&] {
    const std::shared_ptr<UnixSocket> other = at.lock();
    return !other || other->has_room() || has_output_ended_;
  };
  return can_go_on() ||
         ((how & MSG_DONTWAIT) == 0 && descriptors_.await(*this, POLLOUT, can_go_on));
}

long UnixSocket::send_datagram(const msghdr& message, Packet packet, int how) {
  std::weak_ptr<UnixSocket> to = peer_;
  if (kind == SOCK_DGRAM && message.msg_name != nullptr && message.msg_namelen != 0) {
    const Found found = find_(message.msg_name, message.msg_namelen);
    if (!found) return found.error();
    if ((*found)->kind != kind) return -EPROTOTYPE;
    to = *found;
  } else if (peer_address.empty()) {
    return -ENOTCONN;
  }
  if (packet.bytes.size() > kQueuedBytesMax) return -EMSGSIZE;
  if (!await_room(to, how)) return -EAGAIN;
  const std::shared_ptr<UnixSocket> other = to.lock();
  if (has_output_ended_ || (other && other->has_input_ended_)) return -EPIPE;
  if (!other) return -ECONNREFUSED;
  if (!other->peer_address.empty() && other->peer_.lock().get() != this) return -EPERM;
  const long size = std::ssize(packet.bytes);
  other->add(std::move(packet));
  return size;
}

long UnixSocket::send_to_stream(Packet packet, int how) {
  if (peer_address.empty()) return -ENOTCONN;
  const std::string bytes = std::exchange(packet.bytes, "");
  std::size_t total = 0;
  try {
    while (total < bytes.size() && await_room(peer_, how) && !has_output_ended_) {
      const std::shared_ptr<UnixSocket> other = peer_.lock();
      const std::size_t count =
          std::min(bytes.size() - total, kQueuedBytesMax - other->queued_bytes_);
      other->add({bytes.substr(total, count),
                  packet.from,
                  packet.sender,
                  std::exchange(packet.passed, {})});
      total += count;
    }
  } catch (const Threads::Interrupted&) {
    if (total == 0) throw;
  }
  if (total > 0) return static_cast<long>(total);
  return has_output_ended_ ? descriptors_.break_pipe(how) : bytes.empty() ? 0 : -EAGAIN;
}

long UnixSocket::send_message(const msghdr& message, int how) {
  if ((how & MSG_OOB) != 0) return kNotModelled;
  Packet packet{joined({message.msg_iov, message.msg_iovlen}), address, own_credentials()};
  if (const long wrong = read_control(message, packet)) return wrong;
  return kind == SOCK_STREAM ? send_to_stream(std::move(packet), how)
                             : send_datagram(message, std::move(packet), how);
}

}  // namespace holdfast::posix
