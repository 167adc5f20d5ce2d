#include "real/daemon/preflight.h"

#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include "real/member/data_directory.h"
#include "real/ports/test_certificates.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class PreflightTest : public ::testing::Test {
 protected:
  PreflightTest() {
    config_.cluster = 7;
    config_.members = {{NodeId{1}, {}, {}, {}}};
    config_.self = Config::Self{NodeId{1}, root_ + "/data"};
    config_.self->reached.address = {"127.0.0.1", 0};
    config_.self->reached.client_address = {"127.0.0.1", 0};
    config_.node.cluster = 7;
    config_.node.self = NodeId{1};
    config_.node.membership = Membership({NodeId{1}});
  }

  // Returns the obstacle, or the code kDone with the summary if there is none.
  Obstacle obstacle() const {
    const auto looked = check_before_start(config_);
    return looked ? Obstacle{ExitCode::kDone, looked->text} : looked.error();
  }

  TestFolder test_folder_{"preflight"};
  std::string root_ = test_folder_.path();
  Config config_;
};

TEST_F(PreflightTest, ADirectoryThatIsToComeIsNotMade) {
  EXPECT_EQ(obstacle().text,
            "no certificates; " + root_ + "/data will be created at the first start");
  EXPECT_FALSE(fs::exists(root_ + "/data"));
  config_.self->data_directory = root_ + "/no/data";
  EXPECT_EQ(obstacle().code, ExitCode::kStorage);
  EXPECT_THAT(obstacle().text, HasSubstr("create its parent directory"));
}

TEST_F(PreflightTest, ADirectoryIsThisMembersOrNot) {
  ASSERT_TRUE(initialise(config_).has_value());
  EXPECT_THAT(obstacle().text, HasSubstr("/data belongs to this member"));
  {
    const auto taken = DataDirectory::take(config_);
    EXPECT_EQ(obstacle().code, ExitCode::kDone);
    EXPECT_THAT(obstacle().text, HasSubstr("/data is in use by a member"));
  }
  config_.cluster = 8;
  EXPECT_EQ(obstacle().code, ExitCode::kForeign);
}

TEST_F(PreflightTest, ADirectoryOfAnotherUserIsLeftAlone) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root gives directories away";
  fs::create_directory(root_ + "/data");
  HOLDFAST_CHECK(::chown((root_ + "/data").c_str(), 1, 1) == 0);
  EXPECT_EQ(obstacle().code, ExitCode::kStorage);
  EXPECT_THAT(obstacle().text, HasSubstr("run this check as the user that runs the member"));
  EXPECT_TRUE(fs::is_empty(root_ + "/data"));
}

TEST_F(PreflightTest, AnAddressOfAnotherMachineIsWarnedOf) {
  config_.self->reached.client_address = {"192.0.2.1", 7101};
  EXPECT_EQ(obstacle().code, ExitCode::kUsage);
  config_.accepts_clear_text = true;
  EXPECT_EQ(obstacle().code, ExitCode::kDone);
  EXPECT_THAT(obstacle().text, HasSubstr("192.0.2.1 is not an address of this machine"));
}

TEST_F(PreflightTest, CertificatesAreReadAndNotOver) {
  TestAuthority authority(root_, "ours");
  const TlsFiles sound = authority.issue("one");
  const Pem clients = Pem::at(TestAuthority(root_, "clients").issue("shop").authority);
  const auto use = [&](const TlsFiles& files) {
    config_.tls = Config::Security{TlsPems::of(files)};
    config_.tls->pems.client_authority = clients;
  };
  use(sound);
  EXPECT_THAT(obstacle().text, HasSubstr("certificate valid until 20"));
  use(authority.issue("two", -60));
  EXPECT_EQ(obstacle().code, ExitCode::kUsage);
  EXPECT_THAT(obstacle().text, HasSubstr(".two.pem: expired on 20"));
  use(TestAuthority(root_, "theirs").issue("three"));
  config_.tls->pems.authority = Pem::at(sound.authority);
  EXPECT_EQ(obstacle().code, ExitCode::kUsage);
  EXPECT_THAT(obstacle().text, HasSubstr("did not sign this certificate"));
  config_.tls->pems.key = Pem::at(root_ + "/none.key");
  EXPECT_EQ(obstacle().code, ExitCode::kUsage);
  EXPECT_THAT(obstacle().text, HasSubstr("none.key"));
}

}  // namespace
}  // namespace holdfast::real
