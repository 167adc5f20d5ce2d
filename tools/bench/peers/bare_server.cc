// One of three servers that do only what a durable quorum needs, and so show the limit of the
// machine, for tools/bench/peers/peers.py.
//
// bare-server ID DIR CLIENT-PORT ADDRESS ADDRESS ADDRESS
//
// Server 1 always leads.  It passes the frames of its clients to both followers, each server writes
// them to its disk, and an entry is acknowledged when two servers have it.  There is no store, no
// checksum, no election and no recovery.  The frames and the answers are those of raft-server, so
// the client is raft-load.  An ADDRESS is 127.0.0.1:PORT.

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "real/wire/descriptor.h"

namespace {

using holdfast::real::Descriptor;
using holdfast::real::open_descriptor;
using holdfast::real::write_all;

[[noreturn]] void fail(const std::string& what, const char* why) {
  std::fprintf(stderr, "bare-server: %s: %s\n", what.c_str(), why);
  std::exit(1);
}

void need(bool ok, const char* what) {
  if (!ok) fail(what, std::strerror(errno));
}

sockaddr_in loopback(std::string_view port) {
  std::uint16_t number = 0;
  const char* const end = port.data() + port.size();
  if (std::from_chars(port.data(), end, number).ptr != end || number == 0)
    fail(std::string(port), "a port is a number from 1 to 65535");
  return {.sin_family = AF_INET, .sin_port = htons(number), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

sockaddr_in address_of(std::string_view text) {
  constexpr std::string_view kHost = "127.0.0.1:";
  if (!text.starts_with(kHost)) fail(std::string(text), "an address is 127.0.0.1:PORT");
  return loopback(text.substr(kHost.size()));
}

// All sockets block.  That cannot deadlock, because only small answers flow against the entries.
// An accepted socket inherits the options of its listener.
Descriptor new_socket() {
  Descriptor socket(::socket(AF_INET, SOCK_STREAM, 0));
  need(socket.is_open(), "socket");
  const int on = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  return socket;
}

Descriptor listen_at(const sockaddr_in& at) {
  Descriptor socket = new_socket();
  need(::bind(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof(at)) == 0, "bind");
  need(::listen(socket.get(), SOMAXCONN) == 0, "listen");
  return socket;
}

Descriptor accept_from(const Descriptor& listener) {
  Descriptor socket(::accept(listener.get(), nullptr, nullptr));
  need(socket.is_open(), "accept");
  return socket;
}

// Waits until somebody listens there.
Descriptor connect_to(const sockaddr_in& to) {
  while (true) {
    Descriptor socket = new_socket();
    if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)) == 0)
      return socket;
    need(errno == ECONNREFUSED, "connect");
    ::usleep(10'000);
  }
}

void send_to_server(const Descriptor& socket, std::string_view bytes) {
  if (const int error = write_all(socket.get(), bytes)) fail("send", std::strerror(error));
}

// Waits for descriptors to become readable, and reads from them.
class Poller {
 public:
  static constexpr int kForever = -1;

  void watch(int descriptor) {
    epoll_event event{.events = EPOLLIN, .data = {.fd = descriptor}};
    need(::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, descriptor, &event) == 0, "epoll_ctl");
  }

  // The result is empty when the time is over, and after a pause of the process.
  std::span<const epoll_event> wait(int milliseconds) {
    const int count = ::epoll_wait(epoll_.get(), events_.data(), kEventsMax, milliseconds);
    need(count >= 0 || errno == EINTR, "epoll_wait");
    return {events_.data(), static_cast<std::size_t>(std::max(count, 0))};
  }

  // The bytes are valid until the next call.  There are none if the connection has ended.
  std::string_view receive(int socket) {
    const ssize_t size = ::recv(socket, buffer_.data(), buffer_.size(), 0);
    return {buffer_.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
  }

 private:
  static constexpr int kEventsMax = 128;

  const Descriptor epoll_{::epoll_create1(0)};
  std::array<epoll_event, kEventsMax> events_{};
  std::vector<char> buffer_ = std::vector<char>(1 << 20);
};

// Makes a stream of bytes durable, with one direct write in flight.  The file is a ring that is
// filled at the start, so that no later write changes the file system's own data.
class Ring {
 public:
  explicit Ring(const std::string& path)
      : file_(open_descriptor(path, O_WRONLY | O_CREAT | O_DIRECT | O_DSYNC)) {
    need(file_.is_open(), path.c_str());
    need(write_all(file_.get(), {pages_->bytes.data(), kFileBytes}) == 0, path.c_str());
    need(::syscall(SYS_io_setup, 1, &context_) == 0, "io_setup");
  }

  // Becomes readable when a write has ended.  Call end_write() then.
  int signal() const { return signal_.get(); }

  // How many bytes of the stream are durable.
  std::uint64_t durable() const { return durable_; }

  void add(std::string_view bytes) { unwritten_ += bytes; }

  // Does nothing while a write is in flight.
  void begin_write() {
    if (writing_ > 0 || unwritten_.empty()) return;
    // A direct write has whole pages, so it repeats the start of a page that was partly filled.
    const std::size_t at = durable_ % kFileBytes;
    const std::size_t repeated = at % kPageBytes;
    writing_ = unwritten_.copy(pages_->bytes.data() + repeated, kFileBytes - at);
    unwritten_.erase(0, writing_);
    request_ = {};
    request_.aio_lio_opcode = IOCB_CMD_PWRITE;
    request_.aio_fildes = static_cast<std::uint32_t>(file_.get());
    request_.aio_buf = reinterpret_cast<std::uintptr_t>(pages_->bytes.data());
    request_.aio_nbytes = (repeated + writing_ + kPageBytes - 1) / kPageBytes * kPageBytes;
    request_.aio_offset = static_cast<std::int64_t>(at - repeated);
    request_.aio_flags = IOCB_FLAG_RESFD;
    request_.aio_resfd = static_cast<std::uint32_t>(signal_.get());
    iocb* requests = &request_;
    need(::syscall(SYS_io_submit, context_, 1L, &requests) == 1, "io_submit");
  }

  void end_write() {
    eventfd_t count = 0;
    need(::eventfd_read(signal_.get(), &count) == 0, "eventfd");
    io_event event{};
    need(::syscall(SYS_io_getevents, context_, 1L, 1L, &event, nullptr) == 1, "io_getevents");
    if (event.res < 0) fail("write", std::strerror(static_cast<int>(-event.res)));
    if (std::cmp_not_equal(event.res, request_.aio_nbytes)) fail("write", "it was cut short");
    durable_ += std::exchange(writing_, 0);
    char* const first = pages_->bytes.data();
    std::memmove(first, first + request_.aio_nbytes - kPageBytes, durable_ % kPageBytes);
  }

 private:
  static constexpr std::size_t kPageBytes = 4096;
  static constexpr std::size_t kFileBytes = 16 << 20;

  struct alignas(kPageBytes) Pages {
    std::array<char, kFileBytes> bytes;
  };

  const std::unique_ptr<Pages> pages_ = std::make_unique<Pages>();
  const Descriptor signal_{::eventfd(0, 0)};
  const Descriptor file_;
  aio_context_t context_ = 0;
  iocb request_{};
  std::string unwritten_;
  std::size_t writing_ = 0;
  std::uint64_t durable_ = 0;
};

// Writes what the leader sends, and answers each write with Ring::durable(), until the leader ends.
void follow(Ring& ring, const sockaddr_in& at) {
  const Descriptor leader = accept_from(listen_at(at));
  Poller poller;
  poller.watch(leader.get());
  poller.watch(ring.signal());
  while (true) {
    for (const epoll_event& event : poller.wait(Poller::kForever)) {
      if (event.data.fd == ring.signal()) {
        ring.end_write();
        const std::uint64_t durable = ring.durable();
        send_to_server(leader, {reinterpret_cast<const char*>(&durable), sizeof(durable)});
      } else {
        const std::string_view bytes = poller.receive(leader.get());
        if (bytes.empty()) return;
        ring.add(bytes);
      }
    }
    ring.begin_write();
  }
}

class Leader {
 public:
  // Clients can connect only when both followers are there.
  Leader(Ring& ring, const sockaddr_in& at, const sockaddr_in& second, const sockaddr_in& third)
      : ring_(ring),
        followers_{{{.socket = connect_to(second)}, {.socket = connect_to(third)}}},
        listener_(listen_at(at)) {
    poller_.watch(ring_.signal());
    poller_.watch(listener_.get());
    for (const Follower& follower : followers_)
      poller_.watch(follower.socket.get());
  }

  [[noreturn]] void run() {
    while (true) {
      const auto events = poller_.wait(batch_.empty() ? Poller::kForever : kBatchWaitMs);
      for (const epoll_event& event : events)
        on_readable(event.data.fd);
      expected_ = events.empty() ? 0 : std::max(expected_, waiting_.size());
      if (is_batch_ready()) send_batch();
      ring_.begin_write();
      acknowledge();
    }
  }

 private:
  static constexpr int kBatchWaitMs = 2;
  static constexpr std::size_t kBatchEnough = 1024;
  static constexpr char kYes = 1;

  struct Follower {
    Descriptor socket;
    std::string arrived;
    std::uint64_t durable = 0;
  };

  struct Client {
    Descriptor socket;
    std::string arrived;
  };

  struct Waiting {
    // Where the entry ends in the stream.
    std::uint64_t end = 0;
    int client = 0;
  };

  void on_readable(int descriptor) {
    if (descriptor == ring_.signal()) {
      ring_.end_write();
    } else if (descriptor == listener_.get()) {
      Descriptor socket = accept_from(listener_);
      const int number = socket.get();
      poller_.watch(number);
      clients_[number].socket = std::move(socket);
    } else if (const auto client = clients_.find(descriptor); client != clients_.end()) {
      read_entries(client->second);
    } else {
      read_progress(followers_[descriptor == followers_[0].socket.get() ? 0 : 1]);
    }
  }

  void read_entries(Client& client) {
    const int socket = client.socket.get();
    const std::string_view bytes = poller_.receive(socket);
    if (bytes.empty()) {
      std::erase_if(waiting_, [&](const Waiting& entry) { return entry.client == socket; });
      clients_.erase(socket);
      return;
    }
    std::string_view rest = client.arrived.append(bytes);
    std::uint32_t length = 0;
    while (rest.size() >= sizeof(length)) {
      std::memcpy(&length, rest.data(), sizeof(length));
      const std::size_t frame = sizeof(length) + length;
      if (rest.size() < frame) break;
      if (length == 0) {
        answer(socket, 1);
      } else {
        batch_ += rest.substr(0, frame);
        ++batch_entries_;
        waiting_.push_back({.end = sent_ + batch_.size(), .client = socket});
      }
      rest.remove_prefix(frame);
    }
    client.arrived.erase(0, client.arrived.size() - rest.size());
  }

  void read_progress(Follower& follower) {
    const std::string_view bytes = poller_.receive(follower.socket.get());
    if (bytes.empty()) fail("a follower", "it has closed its connection");
    follower.arrived += bytes;
    constexpr std::size_t kSize = sizeof(follower.durable);
    const std::size_t whole = follower.arrived.size() / kSize * kSize;
    if (whole == 0) return;
    std::memcpy(&follower.durable, follower.arrived.data() + whole - kSize, kSize);
    follower.arrived.erase(0, whole);
  }

  // Clients that were answered together come back together, so a batch waits for 70 % of them.
  // holdfast's BatchPolicy is not used, so that tuning it does not move this yardstick.
  bool is_batch_ready() const {
    return !batch_.empty() &&
           (batch_entries_ >= kBatchEnough || batch_entries_ * 10 >= expected_ * 7);
  }

  void send_batch() {
    for (const Follower& follower : followers_)
      send_to_server(follower.socket, batch_);
    ring_.add(batch_);
    sent_ += batch_.size();
    batch_.clear();
    batch_entries_ = 0;
  }

  void acknowledge() {
    std::array durable{ring_.durable(), followers_[0].durable, followers_[1].durable};
    std::ranges::sort(durable);
    const std::uint64_t at_quorum = durable[1];
    std::map<int, std::size_t> counts;
    for (; !waiting_.empty() && waiting_.front().end <= at_quorum; waiting_.pop_front())
      ++counts[waiting_.front().client];
    for (const auto& [client, count] : counts)
      answer(client, count);
  }

  // If the client is gone, the next read shows that.
  static void answer(int client, std::size_t count) {
    static_cast<void>(write_all(client, std::string(count, kYes)));
  }

  Ring& ring_;
  std::array<Follower, 2> followers_;
  const Descriptor listener_;
  Poller poller_;
  std::map<int, Client> clients_;
  std::deque<Waiting> waiting_;
  // The most entries that have waited at once since a batch last waited in vain.
  std::size_t expected_ = 0;
  std::string batch_;
  std::size_t batch_entries_ = 0;
  // The bytes of all earlier batches.
  std::uint64_t sent_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 7) fail("usage", "ID DIR CLIENT-PORT ADDRESS ADDRESS ADDRESS");
  const std::string id = argv[1];
  if (id != "1" && id != "2" && id != "3") fail(id, "an id is 1, 2 or 3");
  const sockaddr_in for_clients = loopback(argv[3]);
  const sockaddr_in second = address_of(argv[5]);
  const sockaddr_in third = address_of(argv[6]);
  // A client may disconnect before it has received its answers.
  std::signal(SIGPIPE, SIG_IGN);
  need(::mkdir(argv[2], 0755) == 0 || errno == EEXIST, argv[2]);
  Ring ring(std::string(argv[2]) + "/ring");
  if (id == "1") Leader(ring, for_clients, second, third).run();
  follow(ring, id == "2" ? second : third);
}
