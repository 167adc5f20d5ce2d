#include "real/backup/survivor_file.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/env/check.h"

#include "protocol/model/membership.h"

#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Payload payload(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

class SurvivorFileTest : public ::testing::Test {
 protected:
  SurvivorFileTest() {
    const Ballot ballot{5};
    actions_ = {{.position = {4},
                 .promised = ballot,
                 .performed = ballot,
                 .learned = true,
                 .value = Value::append(payload("four"), {7, 8})},
                {.position = {5}, .promised = {9}},
                {.position = {7},
                 .promised = {9},
                 .performed = ballot,
                 .value = Value::members(
                     MemberListPtr(MemberList{.version = 1, .members = {{.id = NodeId{1}}}}))}};
    survivor_.name = file_;
    survivor_.metadata = {.status = Status::kVoting, .promised = {9}, .cluster = 3, .log = 1};
    survivor_.metadata.member = NodeId{2};
    survivor_.metadata.settled = {{5}, {3}};
    survivor_.founders = {NodeId{1}, NodeId{2}};
    survivor_.begin = {{4}, Position{6}};
    survivor_.end = Position{7};
    survivor_.lists = {actions_[2]};
  }

  void write() const {
    const auto out = SurvivorWriter::create(file_, survivor_, 17);
    HOLDFAST_CHECK(out.has_value());
    for (const Action& action : actions_)
      HOLDFAST_CHECK((*out)->add(action).has_value());
    HOLDFAST_CHECK((*out)->finish().has_value());
  }

  std::string bytes() const {
    std::ifstream in(file_, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  void overwrite(const std::string& with) const {
    std::ofstream(file_, std::ios::binary | std::ios::trunc) << with;
  }

  TestFolder folder_{"survivor"};
  std::string file_ = folder_.path() + "/survivor";
  storage::Survivor survivor_;
  std::vector<Action> actions_;
};

TEST_F(SurvivorFileTest, IsReadAsItWasWritten) {
  write();
  const auto file = SurvivorFile::open(file_);
  ASSERT_TRUE(file.has_value()) << file.error();
  EXPECT_EQ((*file)->survivor(), survivor_);
  EXPECT_EQ((*file)->taken(), 17u);
  for (const Action& action : actions_)
    EXPECT_EQ((*file)->next().value(), action);
  EXPECT_EQ((*file)->next().value(), std::nullopt);
}

TEST_F(SurvivorFileTest, EveryDamageIsNoticedAtOnce) {
  write();
  const std::string whole = bytes();
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::string damaged = whole;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x41);
    for (const std::string& wrong : {damaged, whole.substr(0, i)}) {
      overwrite(wrong);
      const auto file = SurvivorFile::open(file_);
      ASSERT_FALSE(file.has_value()) << i;
      EXPECT_THAT(file.error(), HasSubstr(file_ + ": at byte"));
    }
  }
}

TEST_F(SurvivorFileTest, FoundersAreThoseOfTheDigest) {
  const std::string identity = folder_.path() + "/identity";
  const std::uint64_t digest = Membership({NodeId{1}, NodeId{3}}).digest();
  EXPECT_THAT(founders_in(identity, digest), IsEmpty());
  std::ofstream(identity) << "holdfast 2\ncluster 3\nlog 1\nmember 1\nmembers 1 3\n";
  EXPECT_THAT(founders_in(identity, digest), ElementsAre(NodeId{1}, NodeId{3}));
  EXPECT_THAT(founders_in(identity, digest + 1), IsEmpty());
  std::ofstream(identity) << "members 3 1\n";
  EXPECT_THAT(founders_in(identity, digest), IsEmpty());
}

}  // namespace
}  // namespace holdfast::real
