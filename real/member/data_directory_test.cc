#include "real/member/data_directory.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include "protocol/env/check.h"

#include "real/config/exit_code.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;
using Kind = StoreError::Kind;

class DataDirectoryTest : public ::testing::Test {
 protected:
  Config config(std::uint8_t id = 1, std::uint64_t cluster = 7) const {
    Config config;
    config.cluster = cluster;
    config.members = {{NodeId{1}, {}, {}}, {NodeId{2}, {}, {}}};
    config.self = Config::Self{NodeId{id}, path()};
    config.node.cluster = cluster;
    config.node.self = NodeId{id};
    config.node.membership = Membership({NodeId{1}, NodeId{2}});
    return config;
  }

  std::string path() const { return root_ + "/data"; }

  TestFolder test_folder_{"data"};
  std::string root_ = test_folder_.path();
};

TEST_F(DataDirectoryTest, IsMadeAndTakenByOne) {
  const auto first = DataDirectory::take(config());
  ASSERT_TRUE(first.has_value()) << first.error().text;
  const auto second = DataDirectory::take(config());
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().kind, Kind::kLocked);
  EXPECT_THAT(second.error().text, HasSubstr(path()));
}

TEST_F(DataDirectoryTest, IsFreeAgainAfterwards) {
  EXPECT_TRUE(DataDirectory::take(config()).has_value());
  EXPECT_TRUE(DataDirectory::take(config()).has_value());
}

TEST_F(DataDirectoryTest, OfSomethingElseIsRefused) {
  fs::create_directory(path());
  std::ofstream(path() + "/notes.txt") << "mine";
  const auto taken = DataDirectory::take(config());
  ASSERT_FALSE(taken.has_value());
  EXPECT_EQ(taken.error().kind, Kind::kForeign);
  EXPECT_THAT(taken.error().text, HasSubstr("notes.txt"));
  EXPECT_FALSE(fs::exists(path() + "/lock")) << "it was changed";
}

TEST_F(DataDirectoryTest, NeedsItsParent) {
  Config nowhere = config();
  nowhere.self->data_directory = root_ + "/no/data";
  const auto taken = DataDirectory::take(nowhere);
  ASSERT_FALSE(taken.has_value());
  EXPECT_EQ(taken.error().kind, Kind::kIo);
  EXPECT_THAT(taken.error().text, HasSubstr("create its parent directory"));
}

TEST_F(DataDirectoryTest, IsInitialisedOnce) {
  const auto made = initialise(config());
  ASSERT_TRUE(made.has_value()) << made.error().text;
  const auto again = initialise(config());
  ASSERT_FALSE(again.has_value());
  EXPECT_EQ(again.error().kind, Kind::kForeign);
  EXPECT_THAT(again.error().text, HasSubstr("is already initialised"));
  const auto directory = DataDirectory::take(config());
  ASSERT_TRUE(directory.has_value());
  const auto restored = make_store(*directory, config())->open();
  ASSERT_TRUE(restored.has_value());
  EXPECT_EQ(restored->metadata.status, Status::kVoting);
  EXPECT_EQ(restored->metadata.cluster, 7u);
  EXPECT_EQ(restored->metadata.member, NodeId{1});
}

TEST_F(DataDirectoryTest, OfAnotherMemberOrClusterIsRefusedByName) {
  ASSERT_TRUE(initialise(config()).has_value());
  Config longer = config();
  longer.node.membership = Membership({NodeId{1}, NodeId{2}, NodeId{3}});
  const std::pair<Config, const char*> others[] = {
      {config(2), "says \"member 1\", but the configuration says \"member 2\""},
      {config(1, 8), "says \"cluster 7\", but the configuration says \"cluster 8\""},
      {longer, "says \"members 1 2\", but the configuration says \"members 1 2 3\""}};
  for (const auto& [other, said] : others) {
    const auto taken = DataDirectory::take(other);
    ASSERT_FALSE(taken.has_value());
    EXPECT_EQ(exit_code_of(taken.error().kind), ExitCode::kForeign);
    EXPECT_THAT(taken.error().text, HasSubstr(said));
  }
}

TEST_F(DataDirectoryTest, AnIdentityThatCannotBeReadIsNotTakenForNone) {
  ASSERT_TRUE(initialise(config()).has_value());
  // A directory replaces the file, because root can read any file, but cannot read a directory as
  // one.
  fs::remove(path() + "/identity");
  fs::create_directory(path() + "/identity");
  const auto taken = DataDirectory::take(config());
  ASSERT_FALSE(taken.has_value());
  EXPECT_EQ(taken.error().kind, Kind::kIo);
  EXPECT_THAT(taken.error().text, HasSubstr(path() + "/identity: cannot be read: "));
}

TEST_F(DataDirectoryTest, OfAnotherReleaseIsRefusedAsThat) {
  ASSERT_TRUE(initialise(config()).has_value());
  for (const char* found : {"holdfast 6\nwhatever\n", "holdfast 10\ncluster 7\n", ""}) {
    std::ofstream(path() + "/identity") << found;
    const auto taken = DataDirectory::take(config());
    ASSERT_FALSE(taken.has_value());
    EXPECT_EQ(taken.error().kind, Kind::kForeign);
    EXPECT_THAT(taken.error().text, HasSubstr("this release expects \"holdfast 5\""));
    EXPECT_THAT(taken.error().text, ::testing::Not(HasSubstr("another member")));
  }
}

TEST_F(DataDirectoryTest, AnOldOneGetsFormat4BeforeItsLogIsOpened) {
  ASSERT_TRUE(initialise(config()).has_value());
  const std::string own = read_bytes(path() + "/identity");
  std::string before = own;
  before.replace(0, std::string_view("holdfast 2").size(), "holdfast 1");
  write_bytes(path() + "/identity", before);
  const auto other = DataDirectory::take(config(2));
  ASSERT_FALSE(other.has_value());
  EXPECT_THAT(other.error().text,
              HasSubstr("\"member 1\", but the configuration says \"member 2\""));
  EXPECT_EQ(read_bytes(path() + "/identity"), before);
  const auto directory = DataDirectory::take(config());
  ASSERT_TRUE(directory.has_value());
  EXPECT_EQ(read_bytes(path() + "/identity"), before) << "`holdfastd --check` takes it too";
  fs::remove(path() + "/log/CURRENT");
  Config stopping = config();
  stopping.repairs_damage = false;
  EXPECT_FALSE(make_store(*directory, stopping)->open().has_value());
  EXPECT_EQ(read_bytes(path() + "/identity"), "holdfast 4" + own.substr(own.find('\n')));
}

TEST_F(DataDirectoryTest, TheMarkerOfAnOldOneIsIgnored) {
  ASSERT_TRUE(initialise(config()).has_value());
  write_bytes(path() + "/listed", "");
  fs::remove(path() + "/identity");
  EXPECT_TRUE(DataDirectory::take(config()).has_value());
}

TEST_F(DataDirectoryTest, KeepsItsFoundersAndFoundsNoLogForOtherMembers) {
  ASSERT_TRUE(DataDirectory::take(config())->mark());
  Config edited = config();
  edited.members.push_back({NodeId{3}, {}, {}});
  edited.node.membership = edited.listed_ids();
  edited.node.auto_initialise = AutoInitialise::kOn;
  const Config own = with_given_id(edited);
  EXPECT_EQ(own.node.membership.digest(), config().node.membership.digest());
  EXPECT_EQ(own.node.auto_initialise, AutoInitialise::kOff);
  EXPECT_TRUE(DataDirectory::take(own).has_value());
  const auto made = initialise(own);
  ASSERT_FALSE(made.has_value());
  EXPECT_THAT(made.error().text, HasSubstr("[[members]] lists others"));
}

// In a directory without `identity`, such as one imported from Mesos, the log names its owner.
TEST_F(DataDirectoryTest, WithoutAnIdentityTheLogDecides) {
  ASSERT_TRUE(initialise(config()).has_value());
  fs::remove(path() + "/identity");
  const auto made = initialise(config(2));
  ASSERT_FALSE(made.has_value());
  EXPECT_THAT(made.error().text, HasSubstr("belongs to member 1 of cluster 7"));
  EXPECT_FALSE(fs::exists(path() + "/identity")) << "marked as another's";
  const auto directory = DataDirectory::take(config());
  ASSERT_TRUE(directory.has_value());
  ASSERT_TRUE(directory->mark().has_value());
  EXPECT_TRUE(fs::exists(path() + "/identity"));
  EXPECT_TRUE(directory->mark().has_value()) << "once is enough";
}

TEST_F(DataDirectoryTest, InUseIsNotInitialised) {
  const auto held = DataDirectory::take(config());
  ASSERT_TRUE(held.has_value());
  const auto made = initialise(config());
  ASSERT_FALSE(made.has_value());
  EXPECT_EQ(made.error().kind, Kind::kLocked);
}

TEST(MemtableBytes, KeepApartInClustersOfAnySize) {
  constexpr std::size_t kBytes = 8 << 20;
  for (const int members : {3, 5, 7, 9}) {
    std::set<std::size_t> sizes;
    for (int id = 1; id <= members; ++id)
      sizes.insert(memtable_bytes(kBytes, NodeId{static_cast<std::uint8_t>(id)}));
    EXPECT_GE(*sizes.begin(), kBytes);
    EXPECT_LE(*sizes.rbegin(), kBytes * 3 / 2);
    ASSERT_EQ(sizes.size(), static_cast<std::size_t>(members)) << "two have the same";
    // Evenly spread memtable sizes would be kBytes / 2 / members apart.  Neighbouring sizes must be
    // at least a third of that apart.
    for (auto size = sizes.begin(); std::next(size) != sizes.end(); ++size)
      EXPECT_GE(*std::next(size) - *size, kBytes / 6 / members) << members << " members";
  }
}

TEST(ExitCodes, EveryKindOfFailureHasItsOwn) {
  std::set<int> codes;
  std::set<std::string_view> advice;
  for (const Kind kind : {Kind::kIo, Kind::kFull, Kind::kCorrupt, Kind::kLocked, Kind::kForeign}) {
    EXPECT_TRUE(codes.insert(static_cast<int>(exit_code_of(kind))).second);
    EXPECT_TRUE(advice.insert(advice_for(kind)).second);
  }
}

TEST_F(DataDirectoryTest, remembers_the_id_that_a_machine_was_given) {
  Config config = this->config();
  config.self->id = {};
  {
    auto taken = DataDirectory::take(config);
    ASSERT_TRUE(taken && taken->mark());
    EXPECT_EQ(given_id(config), std::nullopt);
    ASSERT_TRUE(taken->give_id({2}));
  }
  EXPECT_EQ(given_id(config), NodeId{2});
  config.self->id = {2};
  EXPECT_TRUE(DataDirectory::take(config).has_value());
}

TEST_F(DataDirectoryTest, of_a_machine_that_joined_does_not_depend_on_who_is_listed) {
  Config config = this->config();
  config.node.newcomer = true;
  ASSERT_TRUE(DataDirectory::take(config)->mark());
  config.node.membership = Membership({NodeId{1}, NodeId{3}});
  EXPECT_TRUE(DataDirectory::take(config).has_value());
}

}  // namespace
}  // namespace holdfast::real
