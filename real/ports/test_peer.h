#pragma once

// For tests only: a raw TCP client that sends arbitrary bytes to a local port.

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "real/ports/event_loop.h"
#include "real/wire/descriptor.h"

namespace holdfast::real {

// A blocking connection to `port` on the loopback interface.
class TestPeer {
 public:
  explicit TestPeer(std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in to{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {}};
    ::inet_pton(AF_INET, "127.0.0.1", &to.sin_addr);
    // A receive timeout, so that a failing test does not hang.
    const timeval late{.tv_sec = 20, .tv_usec = 0};
    ::setsockopt(fd_.get(), SOL_SOCKET, SO_RCVTIMEO, &late, sizeof(late));
    EXPECT_EQ(::connect(fd_.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)), 0);
  }

  void say(const std::string& text) { ::send(fd_.get(), text.data(), text.size(), MSG_NOSIGNAL); }

  // Reads until at least `bytes` bytes have arrived or the connection has ended, and returns them.
  std::string hear(std::size_t bytes = SIZE_MAX) {
    std::string heard;
    char buffer[4096];
    while (heard.size() < bytes) {
      const ssize_t got = ::recv(fd_.get(), buffer, sizeof(buffer), 0);
      if (got <= 0) break;
      heard.append(buffer, static_cast<std::size_t>(got));
    }
    return heard;
  }

 private:
  Descriptor fd_;
};

// Runs `body` on a separate thread, and runs the loop until `body` returns.
inline void with_peers(EventLoop& loop,
                       std::uint16_t port,
                       const std::function<void(std::uint16_t port)>& body) {
  std::atomic<bool> done = false;
  std::thread thread([&] {
    body(port);
    done = true;
    loop.post([] {});
  });
  loop.run_until([&] { return done.load(); });
  thread.join();
}

}  // namespace holdfast::real
