#include "real/daemon/watchdog.h"

#include <string>

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/wire/descriptor.h"

namespace holdfast::real {
namespace {

// The fixture plays systemd: it receives the notifications at an abstract socket.
class WatchdogTest : public ::testing::Test {
 protected:
  WatchdogTest() : socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0)) {
    const std::string name = "holdfast-watchdog-test-" + std::to_string(::getpid());
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    name.copy(address.sun_path + 1, sizeof(address.sun_path) - 1);
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
    HOLDFAST_CHECK(::bind(socket_.get(), reinterpret_cast<sockaddr*>(&address), size) == 0);
    set("NOTIFY_SOCKET", "@" + name);
  }

  ~WatchdogTest() override {
    for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"})
      ::unsetenv(name);
  }

  static void set(const char* name, const std::string& value) {
    HOLDFAST_CHECK(::setenv(name, value.c_str(), 1) == 0);
  }

  // Runs the loop for `time`, and returns the number of notifications.
  int told_in(Duration time) {
    EventLoop loop;
    const Watchdog watchdog(loop);
    bool over = false;
    Timer end(loop, [&over] { over = true; });
    end.set(loop.now() + time);
    loop.run_until([&over] { return over; });
    int count = 0;
    char text[64];
    for (ssize_t size = 0; (size = ::recv(socket_.get(), text, sizeof(text), 0)) > 0; ++count)
      EXPECT_EQ(std::string(text, static_cast<std::size_t>(size)), "WATCHDOG=1");
    return count;
  }

 private:
  Descriptor socket_;
};

TEST_F(WatchdogTest, TellsOfTheLoopInTime) {
  set("WATCHDOG_USEC", "150000");
  // Two watchdog periods of 150 ms should bring six notifications.  The test requires only three,
  // because timers are late on a busy machine.
  EXPECT_GE(told_in(Duration::milliseconds(300)), 3);
}

TEST_F(WatchdogTest, SaysNothingUnlessItIsAsked) {
  EXPECT_EQ(told_in(Duration::milliseconds(50)), 0);
}

TEST_F(WatchdogTest, SaysNothingForAnotherProcess) {
  set("WATCHDOG_USEC", "20000");
  set("WATCHDOG_PID", std::to_string(::getpid() + 1));
  EXPECT_EQ(told_in(Duration::milliseconds(50)), 0);
}

}  // namespace
}  // namespace holdfast::real
