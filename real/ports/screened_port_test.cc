#include "real/ports/screened_port.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "real/ports/test_machine.h"
#include "real/ports/test_peer.h"

namespace holdfast::real {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class ScreenedPortTest : public ::testing::Test {
 protected:
  void open(Duration patience = Duration::seconds(20), std::size_t waiting_max = 8) {
    auto opened = ScreenedPort::open(
        loop_,
        {"127.0.0.1", 0},
        {.greeting = "HELLO", .patience = patience, .waiting_max = waiting_max},
        {.taken =
             [this](int descriptor, std::string_view read, const Address& from) {
               EXPECT_EQ(from.host, "127.0.0.1");
               taken_.emplace_back(read);
               // The new owner of the socket answers, and closes it.
               EXPECT_EQ(::send(descriptor, "welcome", 7, MSG_NOSIGNAL), 7);
               EXPECT_EQ(::close(descriptor), 0);
             },
         .refused =
             [this](const Address& from, const std::string& sort, const std::string& why) {
               EXPECT_GT(from.port, 0);
               refused_.push_back(from.host + " " + sort + ": " + why);
             },
         .failed = [this](const std::string& why) { failed_ = why; }});
    ASSERT_TRUE(opened.has_value()) << opened.error();
    port_ = std::move(*opened);
  }

  // Sends `parts`, and returns everything that arrives until the connection ends.
  std::string call(const std::vector<std::string>& parts) {
    std::string heard;
    with_peers(loop_, port_->port(), [&](std::uint16_t port) {
      TestPeer peer(port);
      for (const std::string& part : parts) {
        peer.say(part);
        ::usleep(10'000);
      }
      heard = peer.hear();
    });
    return heard;
  }

  EventLoop loop_;
  std::unique_ptr<ScreenedPort> port_;
  std::vector<std::string> taken_;
  std::vector<std::string> refused_;
  std::string failed_;
};

TEST_F(ScreenedPortTest, WhoGreetsIsHandedOver) {
  open();
  EXPECT_EQ(call({"HELLO"}), "welcome");
  EXPECT_EQ(call({"H", "ELL", "O"}), "welcome");
  EXPECT_THAT(taken_, ElementsAre("HELLO", "HELLO"));
  EXPECT_THAT(refused_, IsEmpty());
}

TEST_F(ScreenedPortTest, WhatFollowsTheGreetingIsLeftToBeRead) {
  auto opened = ScreenedPort::open(loop_,
                                   {"127.0.0.1", 0},
                                   {.greeting = "HELLO"},
                                   {.taken =
                                        [this](int descriptor, std::string_view, const Address&) {
                                          char next[8] = {};
                                          EXPECT_EQ(::recv(descriptor, next, sizeof(next), 0), 5);
                                          taken_.emplace_back(next);
                                          // The socket is non-blocking.
                                          EXPECT_EQ(::recv(descriptor, next, sizeof(next), 0), -1);
                                          EXPECT_EQ(errno, EAGAIN);
                                          ::close(descriptor);
                                        },
                                    .refused = nullptr,
                                    .failed = nullptr});
  ASSERT_TRUE(opened.has_value()) << opened.error();
  port_ = std::move(*opened);
  call({"HELLOthere"});
  EXPECT_THAT(taken_, ElementsAre("there"));
}

TEST_F(ScreenedPortTest, WhoSaysAnythingElseIsRefusedAtOnce) {
  open();
  EXPECT_EQ(call({"HELP"}), "");
  EXPECT_EQ(call({"what is this"}), "");
  EXPECT_THAT(taken_, IsEmpty());
  EXPECT_THAT(refused_,
              ElementsAre("127.0.0.1 garbage: it uses another protocol",
                          "127.0.0.1 garbage: it uses another protocol"));
}

TEST_F(ScreenedPortTest, WhoSaysNothingIsSentAway) {
  open(Duration::milliseconds(50));
  EXPECT_EQ(call({"HEL"}), "");
  EXPECT_THAT(refused_, ElementsAre("127.0.0.1 silence: it sent no request in time"));
}

TEST_F(ScreenedPortTest, AScanIsTold) {
  open();
  with_peers(loop_, port_->port(), [](std::uint16_t port) { const TestPeer scan(port); });
  EXPECT_TRUE(run_until(loop_, [&] { return !refused_.empty(); }));
  EXPECT_THAT(refused_, ElementsAre(StartsWith("127.0.0.1 silence: it disconnected: ")));
}

TEST_F(ScreenedPortTest, TheOldestMakesRoom) {
  open(Duration::seconds(20), 2);
  std::string oldest;
  std::string last;
  with_peers(loop_, port_->port(), [&](std::uint16_t port) {
    TestPeer one(port);
    TestPeer two(port);
    TestPeer three(port);
    oldest = one.hear();
    three.say("HELLO");
    last = three.hear();
  });
  EXPECT_EQ(oldest, "");
  EXPECT_EQ(last, "welcome");
  EXPECT_THAT(refused_.front(), HasSubstr("crowd: "));
}

TEST_F(ScreenedPortTest, OneTooManyIsRefusedUntilAnotherIsClosed) {
  std::vector<int> held;
  auto opened = ScreenedPort::open(
      loop_,
      {"127.0.0.1", 0},
      {.greeting = "HELLO", .taken_max = 2},
      {.taken =
           [&](int descriptor, std::string_view, const Address&) { held.push_back(descriptor); },
       .refused = [this](const Address&,
                         const std::string& sort,
                         const std::string&) { refused_.push_back(sort); },
       .failed = nullptr});
  ASSERT_TRUE(opened.has_value()) << opened.error();
  port_ = std::move(*opened);
  with_peers(loop_, port_->port(), [&](std::uint16_t port) {
    for (int i = 0; i < 2; ++i)
      TestPeer(port).say("HELLO");
  });
  // The peers have hung up, but the owner of the two sockets has not closed them.
  ASSERT_TRUE(run_until(loop_, [&] { return held.size() == 2; }));
  with_peers(loop_, port_->port(), [&](std::uint16_t port) {
    TestPeer three(port);
    three.say("HELLO");
    EXPECT_EQ(three.hear(), "");
  });
  EXPECT_THAT(refused_, ElementsAre("crowd"));
  // The next connection may get the same descriptor, and must still count as a different socket.
  ::close(held.front());
  with_peers(loop_, port_->port(), [](std::uint16_t port) { TestPeer(port).say("HELLO"); });
  ASSERT_TRUE(run_until(loop_, [&] { return held.size() == 3; }));
  EXPECT_THAT(refused_, ElementsAre("crowd"));
  ::close(held[1]);
  ::close(held[2]);
}

TEST_F(ScreenedPortTest, WhenThereAreNoDescriptorsThatIsTold) {
  if (kSanitizerWantsDescriptors) GTEST_SKIP() << "the sanitizer wants descriptors of its own";
  open();
  CallsWithoutDescriptors calls(port_->port());
  EXPECT_TRUE(run_until(loop_, [&] { return !failed_.empty(); }));
  calls.restore_limit();
  EXPECT_EQ(failed_, "Too many open files");
  EXPECT_EQ(call({"HELLO"}), "welcome");
}

TEST_F(ScreenedPortTest, APortInUseIsNamed) {
  open();
  const auto again = ScreenedPort::open(loop_, {"127.0.0.1", port_->port()}, {}, {});
  ASSERT_FALSE(again.has_value());
  EXPECT_THAT(again.error(), HasSubstr("another program uses this port"));
}

TEST_F(ScreenedPortTest, EndsWithThoseWhoWait) {
  open();
  std::string heard = "something";
  with_peers(loop_, port_->port(), [&](std::uint16_t port) {
    TestPeer waits(port);
    TestPeer greets(port);
    greets.say("HELLO");
    greets.hear();
    loop_.post([this] { port_ = nullptr; });
    heard = waits.hear();
  });
  EXPECT_EQ(heard, "");
  EXPECT_THAT(refused_, IsEmpty());
}

}  // namespace
}  // namespace holdfast::real
