#include "real/config/exit_code.h"

#include <cerrno>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::real {
namespace {

// Words that would mislead anyone who judged an error by its text.
constexpr const char* kMisleadingWords = "the state machine stopped: Permission denied";

StoreError misleading_error(int error_number, StoreError::Cause cause = StoreError::Cause::kNone) {
  return {StoreError::Kind::kIo, kMisleadingWords, error_number, cause};
}

TEST(ExitCodeOfAService, FollowsTheCauseAndNotTheWords) {
  EXPECT_EQ(exit_code_with_service(misleading_error(0)), ExitCode::kStorage);
  EXPECT_EQ(
      exit_code_with_service({.text = "other words", .cause = StoreError::Cause::kStateMachine}),
      ExitCode::kService);
}

TEST(AdviceForAStoreError, FollowsTheErrnoAndNotTheWords) {
  using ::testing::HasSubstr;
  const auto advice = [](int code) { return std::string(advice_for(misleading_error(code))); };
  EXPECT_THAT(advice(EPERM), HasSubstr("chown"));
  EXPECT_THAT(advice(EACCES), HasSubstr("chown"));
  EXPECT_THAT(advice(EROFS), HasSubstr("ReadWritePaths="));
  EXPECT_THAT(advice(EMFILE), HasSubstr("LimitNOFILE="));
  EXPECT_THAT(advice(ENOTDIR), HasSubstr("member.data_directory"));
  EXPECT_THAT(advice(EFBIG), HasSubstr("LimitFSIZE="));
  EXPECT_THAT(advice(EIO), HasSubstr("replace the disk"));
  EXPECT_THAT(advice(0), HasSubstr("replace the disk"));
}

TEST(AdviceForAStoreError, BlamesTheDiskForAStateMachineOnlyAfterAnIoError) {
  const auto advice = [](int code) {
    return std::string(advice_for(misleading_error(code, StoreError::Cause::kStateMachine)));
  };
  EXPECT_THAT(advice(0), ::testing::HasSubstr("the cause that the state machine names"));
  EXPECT_THAT(advice(EIO), ::testing::HasSubstr("replace the disk"));
}

}  // namespace
}  // namespace holdfast::real
