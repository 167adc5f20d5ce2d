#include "real/client/client_socket.h"

#include <csignal>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "real/ports/test_certificates.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

// A fake member that welcomes one client over TLS, and then closes the connection.
class BriefMember {
 public:
  explicit BriefMember(const Tls& tls) : listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in any{};
    any.sin_family = AF_INET;
    any.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(any);
    auto* const address = reinterpret_cast<sockaddr*>(&any);
    EXPECT_EQ(::bind(listener_.get(), address, size), 0);
    EXPECT_EQ(::listen(listener_.get(), 1), 0);
    EXPECT_EQ(::getsockname(listener_.get(), address, &size), 0);
    port_ = ntohs(any.sin_port);
    thread_ = std::thread([this, &tls] { serve(tls); });
  }

  ~BriefMember() { wait(); }

  BriefMember(const BriefMember&) = delete;
  BriefMember& operator=(const BriefMember&) = delete;

  Address address() const { return {.host = "127.0.0.1", .port = port_}; }

  // Waits until the member has closed the connection.
  void wait() {
    if (thread_.joinable()) thread_.join();
  }

 private:
  void serve(const Tls& tls) {
    const Descriptor caller(::accept(listener_.get(), nullptr, nullptr));
    const std::unique_ptr<SSL, void (*)(SSL*)> session(tls.new_session(Tls::Side::kCalled),
                                                       ::SSL_free);
    ::SSL_set_fd(session.get(), caller.get());
    EXPECT_EQ(::SSL_do_handshake(session.get()), 1);
    char hello[1000];
    EXPECT_GT(::SSL_read(session.get(), hello, sizeof(hello)), 0);
    const std::string body = encode(Welcome{.frame_bytes_max = 1 << 20, .version = kClientVersion});
    const auto header = frame_header(body.size());
    const std::string frame = std::string(header.data(), header.size()) + body;
    EXPECT_GT(::SSL_write(session.get(), frame.data(), static_cast<int>(frame.size())), 0);
    listener_.close();
  }

  Descriptor listener_;
  std::uint16_t port_ = 0;
  std::thread thread_;
};

// With OpenSSL's own socket BIO, the second write would kill the program with SIGPIPE.
TEST(ClientSocket, AConnectionByTlsThatEndsIsAnErrorAndNoSignal) {
  const auto before = std::signal(SIGPIPE, SIG_DFL);
  const TestFolder folder("client_socket");
  TestAuthority authority(folder.path(), "a");
  const auto member_tls = Tls::load(authority.issue("member"));
  const auto client_tls = Tls::load(authority.issue("client"));
  ASSERT_TRUE(member_tls.has_value() && client_tls.has_value());
  BriefMember member(**member_tls);
  const Instant deadline = monotonic_now() + Duration::seconds(30);
  const auto socket = ClientSocket::open(
      member.address(), Hello{.version_max = kClientVersion}, deadline, *client_tls);
  ASSERT_TRUE(socket.has_value()) << socket.error().text;
  member.wait();
  std::string wrong;
  for (int i = 0; i < 100 && wrong.empty(); ++i)
    wrong = (*socket)->send_frame(std::string(100'000, 'x'), deadline);
  EXPECT_NE(wrong, "");
  EXPECT_NE((*socket)->send_frame("again", deadline), "");
  std::signal(SIGPIPE, before);
}

}  // namespace
}  // namespace holdfast::real
