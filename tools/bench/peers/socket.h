#pragma once

// A load generator's non-blocking TCP connection to the server under test.

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "real/wire/descriptor.h"

#include "tools/bench/peers/load.h"

namespace holdfast::peers {

class Socket {
 public:
  // Connects to the server, or exits the program if that fails.
  Socket(const std::string& host, std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in to{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {}};
    if (::inet_pton(AF_INET, host.c_str(), &to.sin_addr) != 1) fail("the address must be numeric");
    if (::connect(fd_.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)) != 0) {
      fail(host + ": " + std::strerror(errno));
    }
    const int on = 1;
    ::setsockopt(fd_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    ::fcntl(fd_.get(), F_SETFL, O_NONBLOCK);
  }

  // Returns the descriptor and the events to poll for.  Set `more` if the caller has data to send
  // that it has not passed to put() yet.
  pollfd handle(bool more) const {
    const int events = more || sent_ < out_.size() ? POLLIN | POLLOUT : POLLIN;
    return {.fd = fd_.get(), .events = static_cast<short>(events), .revents = 0};
  }

  void put(std::string_view bytes) { out_ += bytes; }

  // Sends as many of the bytes queued by put() as the kernel accepts without blocking.
  void flush() {
    while (sent_ < out_.size()) {
      const ssize_t sent =
          ::send(fd_.get(), out_.data() + sent_, out_.size() - sent_, MSG_NOSIGNAL);
      if (sent < 0 && errno == EAGAIN) return;
      if (sent < 0) fail(std::strerror(errno));
      sent_ += static_cast<std::size_t>(sent);
    }
    out_.clear();
    sent_ = 0;
  }

  // Reads all bytes that have arrived, and passes them to `use` in one or more pieces.
  template <typename Use>
  void receive(const Use& use) {
    std::array<char, 64 << 10> buffer;
    while (true) {
      const ssize_t got = ::recv(fd_.get(), buffer.data(), buffer.size(), 0);
      if (got == 0) fail("the server closed the connection");
      if (got < 0 && errno == EAGAIN) return;
      if (got < 0) fail(std::strerror(errno));
      use(std::string_view(buffer.data(), static_cast<std::size_t>(got)));
    }
  }

 private:
  const real::Descriptor fd_;
  std::string out_;
  std::size_t sent_ = 0;
};

// Waits up to 100 ms until one of the connections in `lines` is ready, and then calls progress() on
// all of them.  The elements of `lines` are pointers to objects with the methods handle() and
// progress().
template <typename Connections>
void progress_all(const Connections& lines) {
  std::vector<pollfd> handles;
  for (const auto& line : lines)
    handles.push_back(line->handle());
  ::poll(handles.data(), handles.size(), 100);
  for (const auto& line : lines)
    line->progress();
}

}  // namespace holdfast::peers
