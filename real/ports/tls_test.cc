#include "real/wire/tls.h"

#include <array>
#include <ctime>
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <stdlib.h>

#include "real/ports/connection.h"
#include "real/ports/test_certificates.h"
#include "real/ports/tls_session.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class TlsTest : public ::testing::Test {
 protected:
  TlsTest() {
    authority_ = std::make_unique<TestAuthority>(folder_, "ours");
    stranger_ = std::make_unique<TestAuthority>(folder_, "theirs");
  }

  static TlsPtr loaded(const TlsFiles& files) {
    auto tls = Tls::load(files);
    EXPECT_TRUE(tls.has_value()) << (tls ? "" : tls.error());
    return tls ? *tls : nullptr;
  }

  // Sends `text` to an echo server.  Returns the echo, or why the connection ended.
  std::string call(const TlsPtr& called, const TlsPtr& caller, const std::string& text = "hello") {
    std::string heard;
    ConnectionPtr theirs;
    // Without TLS the server accepts only frames as small as a connection's first message, so that
    // a TLS handshake is not mistaken for a frame.
    const Connection::Limits limits{.frame_bytes_max = called ? std::size_t{10} << 20 : 64,
                                    .queue_bytes_max = 20 << 20};
    auto listener = TcpListener::open(
        loop_,
        {"127.0.0.1", 0},
        limits,
        [&](ConnectionPtr connection) {
          theirs = std::move(connection);
          theirs->start({.connected = nullptr,
                         .frame = [&](const Frame& frame) { theirs->send(frame); },
                         .closed = [&](const std::string& why) { ended_ = why; }});
        },
        called);
    EXPECT_TRUE(listener.has_value());
    ConnectionPtr ours;
    ours = dial(loop_,
                {"127.0.0.1", (*listener)->port()},
                limits,
                {.connected = [&] { ours->send(std::make_shared<const std::string>(text)); },
                 .frame = [&](const Frame& frame) { heard = *frame; },
                 .closed = [&](const std::string& why) { heard = "closed: " + why; }},
                caller);
    bool late = false;
    Timer timer(loop_, [&] { late = true; });
    timer.set(loop_.now() + Duration::seconds(20));
    loop_.run_until([&] { return late || !heard.empty(); });
    EXPECT_FALSE(late);
    ours->close();
    if (theirs) theirs->close();
    return heard;
  }

  // Passes the outgoing bytes of `from` to `to` in pieces, and returns the decrypted text.
  static std::string carry(TlsSession& from, TlsSession& to, std::size_t piece) {
    const std::string sealed = from.take_outgoing();
    std::string heard;
    for (std::size_t at = 0; at < sealed.size(); at += piece) {
      std::string into(std::min(piece, sealed.size()) + TlsSession::kRecordBytes, '\0');
      const auto said = to.open(std::string_view(sealed).substr(at, piece), into);
      EXPECT_TRUE(said.has_value()) << (said ? "" : said.error());
      if (said) heard += *said;
    }
    return heard;
  }

  TestFolder test_folder_{"tls"};
  std::filesystem::path folder_ = test_folder_.path();
  std::unique_ptr<TestAuthority> authority_;
  std::unique_ptr<TestAuthority> stranger_;
  EventLoop loop_;
  std::string ended_;
};

TEST_F(TlsTest, ThoseOfOneAuthorityUnderstandEachOther) {
  const TlsPtr one = loaded(authority_->issue("one"));
  const TlsPtr two = loaded(authority_->issue("two"));
  EXPECT_EQ(call(one, two), "hello");
  const std::string large(5 << 20, 'x');
  EXPECT_EQ(call(one, two, large), large);
}

TEST_F(TlsTest, StrangersAreRefusedByBothSides) {
  const TlsPtr ours = loaded(authority_->issue("one"));
  const TlsPtr theirs = loaded(stranger_->issue("one"));
  EXPECT_THAT(call(ours, theirs), StartsWith("closed: "));
  EXPECT_THAT(call(theirs, ours), StartsWith("closed: "));
  // This caller trusts our authority, but we do not trust its authority.
  TlsFiles files = stranger_->issue("two");
  files.authority = authority_->issue("three").authority;
  EXPECT_THAT(call(ours, loaded(files)), StartsWith("closed: "));
  EXPECT_THAT(ended_, HasSubstr("certificate verify failed"));
  EXPECT_THAT(ended_, HasSubstr("of the other side: unable to get local issuer certificate"));
}

TEST_F(TlsTest, AnExpiredCertificateIsRefusedWithItsDate) {
  const TlsPtr old = loaded(authority_->issue("old", -60));
  EXPECT_THAT(call(old, loaded(authority_->issue("one"))),
              HasSubstr("certificate has expired, on " + date_text(*old->expires())));
}

TEST_F(TlsTest, KeysAreChangedAfterSoManyRecords) {
  const TlsPtr tls = loaded(authority_->issue("one"));
  SSL* const watched = tls->new_session(Tls::Side::kCalled);
  int updates = 0;
  ::SSL_set_msg_callback(
      watched, [](int, int, int type, const void* bytes, std::size_t, SSL*, void* count) {
        if (type == SSL3_RT_HANDSHAKE && *static_cast<const char*>(bytes) == SSL3_MT_KEY_UPDATE) {
          ++*static_cast<int*>(count);
        }
      });
  SSL_set_msg_callback_arg(watched, &updates);
  TlsSession called(watched);
  TlsSession caller(tls->new_session(Tls::Side::kCaller), 3);
  std::string into(TlsSession::kRecordBytes, '\0');
  ASSERT_TRUE(caller.open({}, into).has_value());
  carry(caller, called, 100);
  carry(called, caller, 100);
  for (int record = 0; record < 10; ++record) {
    ASSERT_TRUE(caller.seal("hello").has_value());
    EXPECT_EQ(carry(caller, called, 7), "hello");
    EXPECT_FALSE(called.has_outgoing());
  }
  EXPECT_EQ(updates, 3);
}

TEST_F(TlsTest, ClearTextIsRefusedByBothSides) {
  const TlsPtr ours = loaded(authority_->issue("one"));
  EXPECT_THAT(call(ours, nullptr), StartsWith("closed: "));
  EXPECT_THAT(ended_, StartsWith("TLS: "));
  EXPECT_THAT(call(nullptr, ours), StartsWith("closed: "));
}

TEST_F(TlsTest, BytesComeInPiecesOfAnySize) {
  const TlsPtr tls = loaded(authority_->issue("one"));
  for (const std::size_t piece : {1u, 100u, 17'000u, 1'000'000u}) {
    TlsSession called(tls->new_session(Tls::Side::kCalled));
    TlsSession caller(tls->new_session(Tls::Side::kCaller));
    std::string into(TlsSession::kRecordBytes, '\0');
    ASSERT_TRUE(caller.open({}, into).has_value());
    carry(caller, called, piece);
    EXPECT_FALSE(called.established());
    carry(called, caller, piece);
    ASSERT_TRUE(caller.established());
    // The first data may arrive together with the end of the handshake.
    ASSERT_TRUE(caller.seal("hello").has_value());
    EXPECT_EQ(carry(caller, called, piece), "hello");
    ASSERT_TRUE(called.established());
    const std::string large(50'000, 'x');
    ASSERT_TRUE(called.seal(large).has_value());
    EXPECT_EQ(carry(called, caller, piece), large);
  }
}

TEST_F(TlsTest, AChangedByteEndsTheSession) {
  const TlsPtr tls = loaded(authority_->issue("one"));
  TlsSession called(tls->new_session(Tls::Side::kCalled));
  TlsSession caller(tls->new_session(Tls::Side::kCaller));
  std::string into(2 * TlsSession::kRecordBytes, '\0');
  ASSERT_TRUE(caller.open({}, into).has_value());
  carry(caller, called, SIZE_MAX / 2);
  carry(called, caller, SIZE_MAX / 2);
  carry(caller, called, SIZE_MAX / 2);
  ASSERT_TRUE(caller.seal("hello").has_value());
  std::string sealed = caller.take_outgoing();
  sealed.back() ^= 1;
  const auto said = called.open(sealed, into);
  ASSERT_FALSE(said.has_value());
  EXPECT_THAT(said.error(), HasSubstr("bad record mac"));
  // The session has an alert for the other side.
  EXPECT_TRUE(called.has_outgoing());
}

TEST_F(TlsTest, TellsWhenItsCertificateExpires) {
  const auto now = static_cast<std::int64_t>(std::time(nullptr));
  const auto expires = loaded(authority_->issue("one"))->expires();
  ASSERT_TRUE(expires.has_value());
  // Test certificates are valid for an hour.
  EXPECT_NEAR(static_cast<double>(*expires), static_cast<double>(now + 3600), 120);
}

TEST_F(TlsTest, FilesThatAreWrongAreNamed) {
  const TlsFiles sound = authority_->issue("one");
  const TlsFiles other = authority_->issue("two");
  const std::string garbage = (folder_ / "garbage.pem").string();
  std::ofstream(garbage) << "no certificate\n";
  const auto error_of = [](const TlsFiles& files) {
    const auto tls = Tls::load(files);
    return tls ? std::string() : tls.error();
  };
  EXPECT_THAT(error_of(sound), IsEmpty());
  for (auto TlsFiles::*file : {&TlsFiles::certificate, &TlsFiles::key, &TlsFiles::authority}) {
    for (const std::string& wrong : {(folder_ / "nowhere.pem").string(), garbage}) {
      TlsFiles files = sound;
      files.*file = wrong;
      EXPECT_THAT(error_of(files), StartsWith(wrong + ": cannot be read as "));
    }
  }
  TlsFiles mixed = sound;
  mixed.key = other.key;
  EXPECT_THAT(error_of(mixed), StartsWith(other.key));
}

TEST_F(TlsTest, FilesAreReadAgainAndOldOnesKeptIfThatFails) {
  const TlsFiles files = authority_->issue("one");
  const TlsPtr one = loaded(files);
  const TlsFiles other = stranger_->issue("one");
  const TlsPtr theirs = loaded(other);
  // The files of `one` are replaced with a certificate of the other authority.
  const TlsFiles moved = stranger_->issue("moved");
  std::filesystem::rename(moved.certificate, files.certificate);
  std::filesystem::rename(moved.key, files.key);
  std::filesystem::copy_file(
      moved.authority, files.authority, std::filesystem::copy_options::overwrite_existing);
  EXPECT_THAT(call(one, theirs), StartsWith("closed: "));
  ASSERT_TRUE(Tls::reload(std::array{one}).has_value());
  EXPECT_EQ(call(one, theirs), "hello");
  std::ofstream(files.key) << "damaged\n";
  const auto damaged = Tls::reload(std::array{one});
  ASSERT_FALSE(damaged.has_value());
  EXPECT_THAT(damaged.error(), StartsWith(files.key));
  EXPECT_EQ(call(one, theirs), "hello");
  // If one of two contexts fails to reload, the other one keeps its old certificates too.
  const TlsFiles changed = authority_->issue("changed");
  std::filesystem::rename(changed.certificate, other.certificate);
  std::filesystem::rename(changed.key, other.key);
  EXPECT_FALSE(Tls::reload(std::array{theirs, one}).has_value());
  EXPECT_EQ(call(one, theirs), "hello");
}

// A reload must refuse a certificate that another authority has signed, as when the files of two
// clusters are mixed up.  All peers would otherwise refuse this member's new connections.
TEST_F(TlsTest, ACertificateOfAnotherAuthorityIsNotTaken) {
  const TlsFiles files = authority_->issue("own");
  const TlsPtr tls = loaded(files);
  const TlsFiles strange = stranger_->issue("strange");
  std::filesystem::rename(strange.certificate, files.certificate);
  std::filesystem::rename(strange.key, files.key);
  const auto done = Tls::reload(std::array{tls});
  ASSERT_FALSE(done.has_value());
  EXPECT_THAT(done.error(), HasSubstr("did not sign this certificate"));
  EXPECT_EQ(call(tls, loaded(authority_->issue("other"))), "hello");
}

}  // namespace
}  // namespace holdfast::real
