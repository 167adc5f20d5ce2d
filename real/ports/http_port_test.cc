#include "real/ports/http_port.h"

#include <functional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "real/ports/test_machine.h"
#include "real/ports/test_peer.h"

namespace holdfast::real {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class HttpPortTest : public ::testing::Test {
 protected:
  void open(const HttpPort::Limits& limits = {}) {
    auto opened = HttpPort::open(loop_, {"127.0.0.1", 0}, limits, [this](std::string_view path) {
      ++asked_;
      if (path == "/there") return HttpAnswer{.body = "it is\n", .readers = {"http://db1:7201"}};
      if (path == "/later") {
        return HttpAnswer{.instead = [](std::string_view query, Duration waited) {
          const HttpAnswer answer{.body = "at last: " + std::string(query) + "\n"};
          return waited < Duration::milliseconds(30) ? std::nullopt : std::optional(answer);
        }};
      }
      return HttpAnswer{.status = 404, .body = "it is not\n"};
    });
    ASSERT_TRUE(opened.has_value()) << opened.error();
    port_ = std::move(*opened);
  }

  void with_peers(const std::function<void(std::uint16_t port)>& body) {
    holdfast::real::with_peers(loop_, port_->port(), body);
  }

  // Sends `request`, and returns everything that arrives until the connection ends.
  std::string ask(const std::string& request) {
    std::string heard;
    with_peers([&](std::uint16_t port) {
      TestPeer peer(port);
      peer.say(request);
      heard = peer.hear();
    });
    return heard;
  }

  EventLoop loop_;
  std::unique_ptr<HttpPort> port_;
  int asked_ = 0;
};

TEST_F(HttpPortTest, AnswersWhatThereIs) {
  open();
  const std::string heard = ask("GET /there?x=1 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(heard, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(heard, HasSubstr("Content-Type: text/plain; charset=utf-8\r\n"));
  EXPECT_THAT(heard, HasSubstr("Content-Length: 6\r\n"));
  EXPECT_THAT(heard,
              ::testing::ContainsRegex("Date: [A-Z].., [0-3]. [A-Z].. 2... ..:..:.. GMT\r\n"));
  EXPECT_THAT(heard, HasSubstr("\r\n\r\nit is\n"));
  EXPECT_THAT(ask("GET /else HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.0 404 Not Found\r\n"));
}

TEST_F(HttpPortTest, AnAnswerMayComeLaterAndKnowsTheQuery) {
  open();
  const std::string heard =
      ask("GET /later?x=1 HTTP/1.1\r\nHost: a\r\n\r\n"
          "GET /there HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(heard, ::testing::ContainsRegex("at last: x=1\n.*it is\n"));
}

TEST_F(HttpPortTest, AHeadHasNoBody) {
  open();
  const std::string heard = ask("HEAD /there HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(heard, HasSubstr("Content-Length: 6\r\n"));
  EXPECT_THAT(heard, Not(HasSubstr("it is")));
}

TEST_F(HttpPortTest, AnythingElseIsRefused) {
  open();
  EXPECT_THAT(ask("DELETE /there HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"),
              StartsWith("HTTP/1.1 405 Method Not Allowed\r\n"));
  EXPECT_EQ(asked_, 0);
  EXPECT_EQ(port_->refused(), 1u);
}

TEST_F(HttpPortTest, AConnectionMayAskAgain) {
  open();
  std::string first;
  std::string second;
  with_peers([&](std::uint16_t port) {
    TestPeer peer(port);
    peer.say("GET /there HTTP/1.1\r\nHost: a\r\n\r\n");
    first = peer.hear(50);
    peer.say("GET /there HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    second = peer.hear();
  });
  EXPECT_THAT(first, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(second, HasSubstr("HTTP/1.1 200 OK\r\n"));
  EXPECT_EQ(asked_, 2);
}

TEST_F(HttpPortTest, WhoPostsIsToldWhatIsAllowed) {
  open({});
  const std::string said = ask("POST /there HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc");
  EXPECT_THAT(said, HasSubstr("405 Method Not Allowed"));
  EXPECT_THAT(said, HasSubstr("Allow: GET, HEAD"));
  EXPECT_EQ(asked_, 0);
}

TEST_F(HttpPortTest, GarbageEndsTheConnection) {
  open();
  std::vector<std::string> told;
  port_->tell_refusals([&](const Address& from, const std::string& why) {
    EXPECT_GT(from.port, 0);
    told.push_back(from.host + " " + why);
  });
  EXPECT_EQ(ask("what is this\r\n\r\n"), "");
  EXPECT_EQ(asked_, 0);
  EXPECT_EQ(told, std::vector<std::string>{"127.0.0.1 not an HTTP request"});
  EXPECT_THAT(ask("GET /there HTTP/1.0\r\n\r\n"), HasSubstr("it is"));
  EXPECT_EQ(port_->refused(), 1u);
}

TEST_F(HttpPortTest, AHeaderBeyondTheLimitIsToldTheLimit) {
  open();
  const auto with_cookie = [this](std::size_t bytes) {
    return ask("GET /there HTTP/1.0\r\nCookie: " + std::string(bytes, 'x') + "\r\n\r\n");
  };
  EXPECT_THAT(with_cookie(20'000), HasSubstr("it is"));
  for (const std::size_t bytes : {40'000u, 1'000'000u})
    EXPECT_THAT(with_cookie(bytes), ::testing::ContainsRegex(" 431 Request Header.*32768 bytes"));
  EXPECT_EQ(port_->refused(), 0u);
}

TEST_F(HttpPortTest, TheBodyOfAGetIsIgnoredAndNeverTakenForARequest) {
  open();
  const std::string get = "GET /there HTTP/1.1\r\nHost: a\r\n";
  for (const char* const rest : {"Content-Length: 23\r\n\r\nGET /there HTTP/1.0\r\n\r\n",
                                 "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"}) {
    EXPECT_THAT(ask(get + rest), ::testing::ContainsRegex("200 OK.*Connection: close.*it is\n$"));
  }
  EXPECT_THAT(ask(get + "Content-Length: 2000000\r\n\r\n" + std::string(2'000'000, 'x')),
              HasSubstr("it is"));
  EXPECT_EQ(asked_, 3);
  EXPECT_EQ(port_->refused(), 0u);
}

TEST_F(HttpPortTest, OnlyTheNamedPagesMayReadAnAnswer) {
  open();
  const auto from = [this](const std::string& path, const std::string& origin) {
    return ask("GET " + path + " HTTP/1.0\r\nOrigin: " + origin + "\r\n\r\n");
  };
  EXPECT_THAT(from("/there", "http://db1:7201"),
              HasSubstr("Access-Control-Allow-Origin: http://db1:7201\r\n"));
  EXPECT_THAT(from("/there", "http://db1:7201.example.com"), Not(HasSubstr("Access-Control")));
  EXPECT_THAT(from("/else", "http://db1:7201"), Not(HasSubstr("Access-Control")));
}

TEST_F(HttpPortTest, WhoDoesNotAskIsSentAway) {
  open({.patience = Duration::milliseconds(50)});
  EXPECT_EQ(ask("GET /there"), "");
  EXPECT_EQ(asked_, 0);
  // A client that is slow, or leaves in the middle of a request, does not count as refused.
  EXPECT_EQ(port_->refused(), 0u);
}

TEST_F(HttpPortTest, TheOldestThatOnlyWaitsMakesRoom) {
  open({.connections_max = 2});
  std::string oldest;
  std::string last;
  with_peers([&](std::uint16_t port) {
    TestPeer one(port);
    TestPeer two(port);
    // Once the second connection has an answer, the server has accepted both.
    two.say("GET /there HTTP/1.1\r\nHost: a\r\n\r\n");
    two.hear(50);
    TestPeer three(port);
    three.say("GET /there HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    last = three.hear();
    oldest = one.hear();
  });
  EXPECT_THAT(last, HasSubstr("it is"));
  EXPECT_EQ(oldest, "");
  EXPECT_EQ(port_->refused(), 1u);
}

TEST_F(HttpPortTest, WhenThereAreNoDescriptorsThatIsTold) {
  if (kSanitizerWantsDescriptors) GTEST_SKIP() << "the sanitizer wants descriptors of its own";
  open();
  std::string told;
  port_->tell_failures([&](const std::string& why) { told = why; });
  CallsWithoutDescriptors calls(port_->port());
  EXPECT_TRUE(run_until(loop_, [&] { return !told.empty(); }));
  calls.restore_limit();
  EXPECT_EQ(told, "Too many open files");
  EXPECT_THAT(ask("GET /there HTTP/1.0\r\n\r\n"), HasSubstr("it is"));
}

TEST_F(HttpPortTest, APortInUseIsNamed) {
  open();
  const auto again = HttpPort::open(loop_, {"127.0.0.1", port_->port()}, {}, nullptr);
  ASSERT_FALSE(again.has_value());
  EXPECT_THAT(again.error(), HasSubstr("another program uses this port"));
}

TEST_F(HttpPortTest, EndsWithItsConnections) {
  open();
  std::string heard = "?";
  with_peers([&](std::uint16_t port) {
    TestPeer peer(port);
    peer.say("GET /there HTTP/1.1\r\nHost: a\r\n\r\n");
    peer.hear(50);
    loop_.post([this] { port_ = nullptr; });
    heard = peer.hear();
  });
  EXPECT_THAT(heard, Not(HasSubstr("HTTP")));
}

}  // namespace
}  // namespace holdfast::real
