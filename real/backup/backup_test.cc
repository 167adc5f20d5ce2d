#include "real/backup/backup.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include "protocol/env/check.h"

#include "protocol/server/restore/restore.h"

#include "real/backup/backup.pb.h"
#include "real/member/data_directory.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

constexpr std::uint64_t kOldCluster = 7;

const BackupHead kHead{.cluster = kOldCluster,
                       .log = 1,
                       .cluster_name = "old",
                       .begin = Position{3},
                       .end = Position{9},
                       .taken = 1'700'000'000};

ReadEntry entry(std::uint64_t position, std::string bytes, IdempotencyKey key = {}) {
  return {Position{position}, std::make_shared<const std::string>(std::move(bytes)), key};
}

class BackupTest : public ::testing::Test {
 protected:
  BackupTest() { file_ = root_ + "/backup"; }

  void write(const std::vector<ReadEntry>& entries, const BackupHead& head = kHead) {
    const auto writer = BackupWriter::create(file_, head);
    HOLDFAST_CHECK(writer.has_value());
    for (const ReadEntry& one : entries)
      HOLDFAST_CHECK((*writer)->add(one).has_value());
    HOLDFAST_CHECK((*writer)->finish().has_value());
  }

  void write_some() { write({entry(4, "four"), entry(5, "", {8, 9}), entry(8, "eight")}); }

  // Returns the positions and bytes of the entries, or the error.
  std::string read() {
    const auto reader = BackupReader::open(file_);
    if (!reader) return reader.error();
    std::string text;
    while (true) {
      const auto next = (*reader)->next();
      if (!next) return next.error();
      if (!*next) return text;
      text += std::to_string((*next)->position.value) + *(*next)->bytes + " ";
    }
  }

  std::string bytes() const {
    std::ifstream in(file_, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  void overwrite(const std::string& with) {
    std::ofstream(file_, std::ios::binary | std::ios::trunc) << with;
  }

  Config config(std::uint64_t cluster) const {
    Config config;
    config.cluster = cluster;
    config.file = "member1.toml";
    config.members = {{NodeId{1}, {}, {}, {}}, {NodeId{2}, {}, {}, {}}};
    config.self = Config::Self{NodeId{1}, root_ + "/data"};
    config.node.cluster = cluster;
    config.node.self = NodeId{1};
    config.node.membership = Membership({NodeId{1}, NodeId{2}});
    return config;
  }

  TestFolder test_folder_{"backup"};
  std::string root_ = test_folder_.path();
  std::string file_;
};

TEST_F(BackupTest, IsReadAsItWasWritten) {
  write_some();
  EXPECT_EQ(read(), "4four 5 8eight ");
  EXPECT_TRUE(bytes().starts_with("holdfast backup 2\n"));
  EXPECT_EQ((*BackupReader::open(file_))->head(), kHead);
  EXPECT_FALSE(fs::exists(file_ + ".part"));
  const auto reader = BackupReader::open(file_);
  EXPECT_EQ((**(*reader)->next()).key, IdempotencyKey{});
  EXPECT_EQ((**(*reader)->next()).key, (IdempotencyKey{8, 9}));
}

TEST_F(BackupTest, WhatIsNotFinishedIsNotThere) {
  { EXPECT_TRUE((*BackupWriter::create(file_, kHead))->add(entry(4, "four")).has_value()); }
  EXPECT_FALSE(fs::exists(file_));
  EXPECT_FALSE(fs::exists(file_ + ".part"));
}

TEST_F(BackupTest, TwoWritersDoNotShareAFile) {
  const auto first = BackupWriter::create(file_, kHead);
  EXPECT_THAT(BackupWriter::create(file_, kHead).error(), HasSubstr("another command writes it"));
  ASSERT_TRUE((*first)->finish().has_value());
  EXPECT_TRUE(survey_backup(file_).has_value());
}

TEST_F(BackupTest, AFileIsNotReplaced) {
  overwrite("precious");
  EXPECT_THAT(BackupWriter::create(file_, kHead).error(), HasSubstr("name a new file"));
  EXPECT_EQ(bytes(), "precious");
  EXPECT_THAT(BackupWriter::create(root_ + "/none/backup", kHead).error(),
              HasSubstr("cannot be created"));
}

TEST_F(BackupTest, EveryDamageIsNoticed) {
  write_some();
  const std::string whole = bytes();
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::string damaged = whole;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x41);
    overwrite(damaged);
    EXPECT_THAT(read(), HasSubstr(file_ + ": at byte")) << i;
    overwrite(whole.substr(0, i));
    EXPECT_THAT(read(), HasSubstr(file_ + ": at byte")) << i;
  }
  overwrite(whole + "x");
  EXPECT_THAT(read(), HasSubstr("data after the end"));
}

TEST_F(BackupTest, MakesADirectoryOfANewCluster) {
  write_some();
  const auto survey = survey_backup(file_);
  ASSERT_TRUE(survey.has_value()) << survey.error();
  EXPECT_EQ(survey->head, kHead);
  EXPECT_EQ(survey->entries, 3u);
  const Config made = config(survey->restored_cluster);
  ASSERT_TRUE(check_restored_cluster(file_, made).has_value());
  const auto restored = restore(file_, made);
  ASSERT_TRUE(restored.has_value()) << restored.error().text;

  const auto directory = DataDirectory::take(made);
  ASSERT_TRUE(directory.has_value()) << directory.error().text;
  const auto store = make_store(*directory, made);
  const auto opened = store->open();
  ASSERT_TRUE(opened.has_value()) << opened.error().text;
  EXPECT_EQ(opened->metadata.status, Status::kVoting);
  EXPECT_EQ(opened->metadata.cluster, survey->restored_cluster);
  const RestoreGaps& gaps = opened->metadata.list->gaps;
  const Position resume = resume_position(kHead, made.cluster);
  EXPECT_EQ(gaps.list(), (std::vector<Interval>{{kHead.end.next(), resume.previous()}}));
  EXPECT_EQ(opened->begin.position, gaps.slot_of(kHead.begin));
  EXPECT_EQ(opened->end, resume.previous());
  EXPECT_TRUE(opened->unlearned.empty());
  EXPECT_EQ(opened->keys, (std::vector<KeyedPosition>{{gaps.slot_of({5}), {8, 9}}}));
  const auto records = store->read(opened->begin.position, *opened->end, 1 << 20);
  ASSERT_EQ(records->size(), 7u);
  for (std::size_t i = 0; i < records->size(); ++i) {
    const Action& action = (*records)[i];
    EXPECT_EQ(gaps.position_of(action.position), Position{3 + i});
    EXPECT_TRUE(action.learned);
    const bool is_entry = i == 1 || i == 2 || i == 5;
    EXPECT_EQ(action.value->type, is_entry ? ValueType::kAppend : ValueType::kNop) << i;
  }
}

BackupHead head_with(Retention retention) {
  BackupHead head = kHead;
  head.retention = std::move(retention);
  return head;
}

TEST_F(BackupTest, LimitsAndHoldsReachTheNewClusterButNotItsId) {
  write({entry(4, "four")});
  const std::uint64_t without = survey_backup(file_)->restored_cluster;
  fs::remove(file_);
  const BackupHead head = head_with({.bytes = 1 << 20, .holds = {{"a", {4}}, {"b", {99}}}});
  write({entry(4, "four")}, head);
  EXPECT_EQ(survey_backup(file_)->head, head);
  const Config made = config(without);
  ASSERT_TRUE(restore(file_, made).has_value());

  const auto directory = DataDirectory::take(made);
  const auto opened = make_store(*directory, made)->open();
  ASSERT_TRUE(opened.has_value()) << opened.error().text;
  ASSERT_TRUE(opened->metadata.list);
  EXPECT_EQ(opened->metadata.list->members.size(), 2u);
  EXPECT_EQ(opened->metadata.list->retention,
            (Retention{.bytes = 1 << 20, .holds = {{"a", {4}}, {"b", kHead.end.next()}}}));
}

TEST_F(BackupTest, AnOldBackupMakesALogInTheNewestFormat) {
  backup::Record record;
  backup::Head& head = *record.mutable_head();
  head.set_cluster(kOldCluster);
  head.set_log(1);
  head.set_cluster_name("old");
  head.set_begin(3);
  head.set_end(9);
  head.set_taken(kHead.taken);
  const auto out = RecordFileWriter::create(file_, "holdfast backup 1\n", record).value();
  record.Clear();
  record.mutable_entry()->set_position(4);
  record.mutable_entry()->set_entry("four");
  ASSERT_TRUE(out->add(record) && out->finish());
  EXPECT_EQ(read(), "4four ");
  EXPECT_EQ(survey_backup(file_)->head, kHead);
  const Config made = config(survey_backup(file_)->restored_cluster);
  ASSERT_TRUE(restore(file_, made).has_value());
  const auto directory = DataDirectory::take(made);
  const Metadata metadata = make_store(*directory, made)->open().value().metadata;
  ASSERT_TRUE(metadata.list);
  EXPECT_EQ(metadata.list->format, kNewestFormat);
  EXPECT_FALSE(metadata.founding.empty());
}

TEST_F(BackupTest, AnInvalidRetentionIsDamage) {
  write({}, head_with({.holds = {{"a b", {4}}}}));
  EXPECT_THAT(read(), HasSubstr("invalid retention: the name of a hold"));
}

TEST(RestoredRetention, AnAgeLimitNeverEmptiesTheLogAtOnce) {
  const Retention guarded{.age_ms = 1000, .holds = {{"restored", {0}}, {"z", {5}}}};
  EXPECT_EQ(restored_retention(head_with({.age_ms = 1000, .holds = {{"z", {5}}}})), guarded);
  EXPECT_EQ(restored_retention(head_with(guarded)), guarded);
  // A restore adds the hold "restored", which keeps the age limit from truncating the log.  If a
  // reader already uses that name, or no more holds fit, the age limit is dropped instead.
  EXPECT_EQ(restored_retention(head_with({.age_ms = 1000, .holds = {{"restored", {5}}}})),
            (Retention{.holds = {{"restored", {5}}}}));
  Retention full;
  for (std::size_t i = 0; i < Retention::kHoldsMax; ++i)
    full.holds.push_back({std::to_string(1000 + i), {5}});
  EXPECT_EQ(restored_retention(head_with({.age_ms = 1000, .holds = full.holds})), full);
}

TEST_F(BackupTest, AnotherBackupIsAnotherCluster) {
  write_some();
  const std::uint64_t one = survey_backup(file_)->restored_cluster;
  fs::remove(file_);
  write({entry(4, "four"), entry(5, "", {8, 10}), entry(8, "eight")});
  for (const std::uint64_t cluster : {kOldCluster, one}) {
    const auto refused = check_restored_cluster(file_, config(cluster));
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().kind, StoreError::Kind::kForeign);
    EXPECT_THAT(refused.error().text, HasSubstr("write id = "));
    EXPECT_FALSE(fs::exists(root_ + "/data"));
  }
}

TEST(ResumePosition, LiesAboveEveryEarlierCluster) {
  constexpr std::uint64_t kNow = 1'800'000'000;
  const auto at = [](Position end, std::uint64_t taken, std::uint64_t seconds) {
    return protocol_server::resume_position(end, taken, seconds * kRestoreTicksPerSecond);
  };
  const Position first = at({9}, kNow - 60, kNow);
  EXPECT_EQ(first, Position{kNow << 20});
  // A second later: the same backup again, and a backup of the restored log.
  EXPECT_GT(at({9}, kNow - 60, kNow + 1), first + 1'000'000);
  EXPECT_GT(at(first + 5, kNow, kNow + 1), first + 1'000'000);
  // The clock of the restore is behind that of the backup, or both are behind the first restore.
  EXPECT_GT(at(first + 5, kNow + 1, 0), first + 1'000'000);
  EXPECT_GT(at(first + 5, 100, 200), first + 1'000'000'000'000);
  EXPECT_GT(at(first + 5, 100, 201), at(first + 5, 100, 200) + 1'000'000);
  EXPECT_GT(at({9}, 0, 0), RestoreGaps::kSlotMin);
  // JSON has exact numbers below 2^53, which lasts beyond the year 2200.
  EXPECT_LT(at({9}, kNow, 7'300'000'000), Position{std::uint64_t{1} << 53});
}

TEST_F(BackupTest, GapsSurviveAndAreFoundIfTheHeaderLacksThem) {
  constexpr std::uint64_t kResume = std::uint64_t{1} << 50;
  BackupHead head = kHead;
  head.format = kFormat5;
  head.end = {kResume + 3};
  write({entry(4, "four"), entry(kResume + 1, "new")}, head);
  head.gaps.add({{5}, {kResume - 1}});
  EXPECT_EQ(survey_backup(file_)->head, head);
  fs::remove(file_);
  head.gaps = *RestoreGaps::of_numbers(std::vector<std::uint64_t>{7, kResume - 1});
  write({entry(4, "four"), entry(kResume + 1, "new")}, head);
  EXPECT_EQ(survey_backup(file_)->head, head);
  fs::remove(file_);
  write({entry(7, "lost")}, head);
  EXPECT_THAT(read(), HasSubstr("out of range"));
}

TEST_F(BackupTest, AMistypedIdIsRefused) {
  write_some();
  const std::uint64_t id = survey_backup(file_)->restored_cluster;
  EXPECT_TRUE(check_restored_cluster(file_, config(id)).has_value());
  EXPECT_FALSE(check_restored_cluster(file_, config(id + 1)).has_value());
  fs::remove(file_);
  write({entry(4, "another")});
  EXPECT_FALSE(check_restored_cluster(file_, config(id)).has_value());
}

TEST_F(BackupTest, ADirectoryWithALogIsLeftAlone) {
  write_some();
  const Config made = config(survey_backup(file_)->restored_cluster);
  ASSERT_TRUE(restore(file_, made).has_value());
  const auto again = restore(file_, made);
  ASSERT_FALSE(again.has_value());
  EXPECT_EQ(again.error().kind, StoreError::Kind::kForeign);
  EXPECT_THAT(again.error().text, HasSubstr("already holds a log"));
}

TEST_F(BackupTest, WhatWasCutShortIsTakenByNobody) {
  write_some();
  const Config made = config(survey_backup(file_)->restored_cluster);
  fs::create_directory(root_ + "/data");
  std::ofstream(root_ + "/data/filling") << "";
  for (const auto& taken :
       {DataDirectory::take(made).map([](const auto&) {}), restore(file_, made)}) {
    ASSERT_FALSE(taken.has_value());
    EXPECT_THAT(taken.error().text, HasSubstr("did not finish; remove `log` and `filling`"));
  }
}

}  // namespace
}  // namespace holdfast::real
