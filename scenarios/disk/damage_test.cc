// The production store on a simulated disk finds damage, remembers it, and raises no false alarm.

#include <cstdlib>
#include <memory>
#include <new>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/disk/sim_files.h"
#include "storage/durable_store.h"
#include "storage/files/file_checks.h"
#include "storage/inspect.h"
#include "storage/survivor.h"
#include "storage/test_records.h"

namespace holdfast::scenarios {
namespace {

class DamagedStore : public testing::Test {
 protected:
  static constexpr const char* kNote = "/log/damage";
  static constexpr const char* kSynced = "/log/SYNCED";

  ~DamagedStore() override { kill(); }

  // Opens the store.  Returns the error's text, or an empty string on success.
  std::string start() {
    store_ = storage::make_durable_store(port_,
                                         "/log",
                                         {.database = {.write_buffer_bytes = 64 << 10},
                                          .compact_after_erased = 1,
                                          .summary_bytes = 2000},
                                         {.log_zeros = 4096});
    const auto opened = store_->open();
    if (opened) next_ = opened->end ? opened->end->next() : Position{};
    return opened ? "" : opened.error().text;
  }

  void append(int batches, std::size_t entry_bytes = 100) {
    for (int i = 0; i < batches; ++i, next_ = next_.next()) {
      WriteBatch batch;
      batch.metadata.emplace().confirmed_format = kFormat4;
      batch.metadata->cluster = 1;
      batch.actions = {storage::learned(next_, storage::text(std::string(entry_bytes, 'v')))};
      ASSERT_TRUE(store_->write(batch));
    }
  }

  // Leaves some tables on the disk, and a write-ahead log with a few batches.
  void fill() {
    ASSERT_EQ(start(), "");
    append(150, 1000);
    stop();
    ASSERT_EQ(start(), "");
    append(5);
    port_.drain();
  }

  void stop() {
    port_.drain();
    store_.reset();
  }

  void kill() {
    port_.die();
    stop();
    port_.begin_life();
  }

  void reset_to(const sim::FileSystemImage& image) {
    kill();
    files_.restore(image);
  }

  StoreResult<void> scrub_round() {
    while (true) {
      const auto scrubbed = store_->scrub(next_, 20'000);
      if (!scrubbed || !scrubbed->is_in_round) return scrubbed.map([](const Scrubbed&) {});
    }
  }

  static std::optional<std::string> unlocked(const std::string&) { return std::nullopt; }

  storage::Inspection check() { return storage::inspect(env_, "/log", unlocked); }

  std::vector<std::string> named(std::string_view part) const {
    std::vector<std::string> paths;
    for (const auto& [path, content] : files_.snapshot().files)
      if (path.find(part) != std::string::npos) paths.push_back(path);
    return paths;
  }

  std::string& bytes(const std::string& path) { return files_.find(path)->bytes; }

  void flip(const std::string& path, std::size_t at) { bytes(path).at(at) ^= 4; }

  std::size_t last_written(const std::string& path) { return bytes(path).find_last_not_of('\0'); }

  sim::DiskFaultCounts faults_;
  sim::FileSystem files_{sim::DirectoryModel::kStrictPosix};
  sim::SimFiles port_{files_, 1, faults_};
  const sim::RunningFiles running_{port_};
  storage::FileEnv env_{port_};
  std::shared_ptr<ReplicaStore> store_;
  Position next_;
};

TEST_F(DamagedStore, AfterAKillNoDamageOfALogPasses) {
  ASSERT_EQ(start(), "");
  append(8);
  kill();
  const sim::FileSystemImage sound = files_.snapshot();
  const std::string log = named(".log").back();
  for (std::size_t at = storage::kLogSectorBytes; at <= last_written(log); at += 7) {
    for (const char* const how : {"flip", "zeros", "cut"}) {
      if (how[0] == 'f') flip(log, at);
      if (how[0] != 'f') bytes(log).resize(at);
      if (how[0] == 'z') bytes(log).resize(sound.files.at(log).size());
      EXPECT_EQ(exit_code(check()), 3) << how << " at " << at;
      EXPECT_THAT(start(), testing::HasSubstr(log)) << how << " at " << at;
      reset_to(sound);
    }
  }
}

TEST_F(DamagedStore, BothLogsInUseAreCovered) {
  ASSERT_EQ(start(), "");
  while (named(".log").size() < 2)
    append(1, 1000);
  kill();
  const sim::FileSystemImage sound = files_.snapshot();
  for (const std::string& log : named(".log")) {
    bytes(log).resize(storage::kLogSectorBytes);
    EXPECT_EQ(exit_code(check()), 3) << log;
    EXPECT_THAT(start(), testing::HasSubstr(log));
    ASSERT_EQ(files_.remove(log), sim::FileError::kNone);
    EXPECT_EQ(exit_code(check()), 3) << log;
    EXPECT_THAT(start(), testing::HasSubstr(log));
    reset_to(sound);
  }
}

TEST_F(DamagedStore, ACleanStopOutlastsAPowerFailure) {
  fill();
  stop();
  files_.lose_power({}, 1);
  const std::string log = named(".log").back();
  flip(log, last_written(log));
  EXPECT_THAT(start(), testing::HasSubstr("had synced"));
}

TEST_F(DamagedStore, TheOtherRecordsAreShown) {
  fill();
  stop();
  const std::string log = named(".log").back();
  flip(log, last_written(log));
  EXPECT_EQ(check().records.size(), 154u);
  EXPECT_EQ(storage::SurvivorDirectory::open(env_, "/log", unlocked).error().kind,
            StoreError::Kind::kCorrupt);
}

TEST_F(DamagedStore, WithoutSyncedEveryFlippedBitOfTheLastWriteIsDamage) {
  ASSERT_EQ(start(), "");
  append(2);
  const std::string log = named(".log").back();
  const std::size_t first = last_written(log) + 1;
  // Whole sectors of this entry hold only zeros, like sectors that were never written.
  ASSERT_TRUE(store_->write(
      storage::batch_of({storage::learned(next_, storage::text(std::string(1100, '\0')))})));
  kill();
  ASSERT_EQ(files_.remove(kSynced), sim::FileError::kNone);
  const sim::FileSystemImage sound = files_.snapshot();
  for (std::size_t bit = 8 * first; bit / 8 <= last_written(log);
       bit += bit / 8 < first + 30 ? 1 : 29) {
    bytes(log)[bit / 8] ^= static_cast<char>(1 << bit % 8);
    EXPECT_EQ(exit_code(check()), 3) << bit;
    EXPECT_THAT(start(), testing::HasSubstr(log)) << bit;
    reset_to(sound);
  }
}

// The sizes of the first write move the header of the second over every place of a sector.
TEST_F(DamagedStore, LostSectorsOfAWriteAreNoDamageAndAFlippedBitIs) {
  constexpr std::size_t kSector = storage::kLogSectorBytes;
  for (std::size_t size = 1; size <= kSector; ++size) {
    reset_to({});
    ASSERT_EQ(start(), "");
    append(1, size);
    const std::string log = named(".log").back();
    const sim::FileSystemImage before = files_.snapshot();
    append(1, kSector);
    kill();
    sim::FileSystemImage after = files_.snapshot();
    after.files[kSynced] = before.files.at(kSynced);
    const std::size_t end = last_written(log);
    for (std::size_t at = kSector; at <= end; at += kSector) {
      reset_to(after);
      bytes(log).replace(at, kSector, before.files.at(log), at, kSector);
      ASSERT_EQ(start(), "") << size << " " << at;
    }
    reset_to(after);
    flip(log, end - 100);
    ASSERT_THAT(start(), testing::HasSubstr("no unfinished write")) << size;
  }
}

TEST_F(DamagedStore, AStaleOrDamagedSyncedRaisesNoAlarm) {
  ASSERT_EQ(start(), "");
  append(20);
  stop();
  const std::string stale = bytes(kSynced);
  fill();
  kill();
  const sim::FileSystemImage sound = files_.snapshot();
  std::vector<std::string> contents = {stale, "", std::string(stale.size(), '\0')};
  for (std::size_t at = 0; at < stale.size(); ++at)
    contents.emplace_back(bytes(kSynced)).at(at) ^= 64;
  for (const std::string& content : contents) {
    bytes(kSynced) = content;
    EXPECT_EQ(check().findings.size(), 0u);
    EXPECT_EQ(start(), "");
    EXPECT_EQ(next_, Position{175});
    reset_to(sound);
  }
}

TEST_F(DamagedStore, ADirectoryWithOnlySyncedLeftIsNotNew) {
  fill();
  stop();
  for (const std::string& path : named("/log/"))
    if (path != kSynced) files_.remove(path);
  EXPECT_THAT(start(), testing::HasSubstr("CURRENT is missing, but SYNCED is there"));
}

TEST_F(DamagedStore, AScrubFindsEachKindOfDamageAndAStartKnowsIt) {
  struct Place {
    const char* file;
    // The damage is this number of bytes before the file's last byte that is not zero.
    std::size_t back;
  };

  // The four places in a LevelDB table (".ldb") are, in order, the footer's magic number, the
  // footer's zeros, the index and the records.
  for (const Place place : {Place{"CURRENT", 2},
                            Place{"MANIFEST", 0},
                            Place{".log", 0},
                            Place{".ldb", 0},
                            Place{".ldb", 12},
                            Place{".ldb", 60},
                            Place{".ldb", 9000}}) {
    SCOPED_TRACE(std::string(place.file) + " " + std::to_string(place.back));
    reset_to({});
    fill();
    ASSERT_TRUE(scrub_round());
    const std::string path = named(place.file).back();
    const std::size_t at = last_written(path) - place.back;
    flip(path, at);
    const auto found = scrub_round();
    ASSERT_FALSE(found);
    EXPECT_EQ(found.error().kind, StoreError::Kind::kCorrupt);
    kill();
    // The power loss erases the latest update of the file SYNCED, which records how much of the
    // write-ahead log is synced.  So that file no longer reveals the damaged batch.
    files_.lose_power({}, 1);
    const auto before = files_.snapshot().files;
    EXPECT_EQ(exit_code(check()), 3);
    EXPECT_THAT(start(), testing::HasSubstr("has found damage earlier"));
    stop();
    EXPECT_TRUE(files_.snapshot().files == before);
    flip(path, at);
    EXPECT_EQ(start(), "");
    EXPECT_FALSE(files_.exists(kNote));
  }
}

TEST_F(DamagedStore, AScrubFindsAFooterWhoseLastNumberTakesInAZero) {
  fill();
  std::string& bytes = files_.find(named(".ldb").back())->bytes;
  constexpr std::size_t kMagicBytes = 8;
  bytes[bytes.find_last_not_of('\0', bytes.size() - kMagicBytes - 1)] ^= '\x80';
  const auto found = scrub_round();
  ASSERT_FALSE(found);
  EXPECT_THAT(found.error().text, testing::HasSubstr("the footer of the table is damaged"));
}

TEST_F(DamagedStore, AFooterThatNamesAHugeIndexIsDamage) {
  fill();
  stop();
  // The first three numbers are 0, and the size of the index is 2^56 - 1.
  const std::string numbers = std::string(3, '\0') + std::string(7, '\xff') + '\x7f';
  for (const std::string& path : named(".ldb"))
    bytes(path).replace(bytes(path).size() - storage::kFooterBytes, numbers.size(), numbers);
  // An exception would leave LevelDB's mutex locked, and the test would hang instead of failing.
  const std::new_handler before = std::set_new_handler([] { std::abort(); });
  EXPECT_EQ(exit_code(check()), 3);
  EXPECT_THAT(start(), testing::HasSubstr("the footer of the table is damaged"));
  std::set_new_handler(before);
}

TEST_F(DamagedStore, AMissingTableIsDamage) {
  fill();
  ASSERT_TRUE(scrub_round());
  ASSERT_EQ(files_.remove(named(".ldb").front()), sim::FileError::kNone);
  EXPECT_EQ(scrub_round().error().kind, StoreError::Kind::kCorrupt);
}

TEST_F(DamagedStore, RemovedTablesAndRecycledLogsAreNoDamage) {
  fill();
  append(40, 1000);
  const sim::FileSystemImage sound = files_.snapshot();
  // The loop pauses the scrub (the background check of the files) after 1, 2, ... steps, and then
  // has LevelDB replace the files.  The scrub must not report the missing files as damage.
  bool is_in_round = true;
  for (int steps = 1; is_in_round; ++steps) {
    reset_to(sound);
    ASSERT_EQ(start(), "");
    append(40, 1000);
    const std::string table = named(".ldb").front();
    const std::string log = named(".log").back();
    for (int i = 0; i < steps; ++i)
      is_in_round = store_->scrub(next_, 10'000).value().is_in_round;
    append(150, 1000);
    ASSERT_TRUE(store_->erase_below({next_.value - 1}, SIZE_MAX));
    port_.drain();
    ASSERT_FALSE(files_.exists(table) || files_.exists(log));
    const auto scrubbed = scrub_round();
    ASSERT_TRUE(scrubbed) << steps << ": " << scrubbed.error().text;
  }
}

TEST_F(DamagedStore, OnlyAReadThatFailsTwiceIsRemembered) {
  fill();
  port_.fail_nth(sim::DiskOperation::kRead, 1);
  EXPECT_TRUE(scrub_round());
  port_.set_errors(sim::DiskOperation::kRead, 1'000'000);
  EXPECT_EQ(scrub_round().error().kind, StoreError::Kind::kIo);
  kill();
  EXPECT_THAT(start(), testing::HasSubstr("has found damage earlier"));
  kill();
  port_.clear_errors();
  EXPECT_EQ(start(), "");
  EXPECT_FALSE(files_.exists(kNote));
}

TEST_F(DamagedStore, AFullDiskRefusesTheNoteSoTheNextStartScrubs) {
  fill();
  stop();
  ASSERT_EQ(start(), "");
  EXPECT_FALSE(store_->scrub(next_, 0).value().is_in_round) << "after a clean stop";
  append(1);
  port_.drain();
  const std::string table = named(".ldb").front();
  flip(table, last_written(table) - 12);
  port_.set_free_space(0);
  append(1);
  ASSERT_FALSE(scrub_round());
  stop();
  port_.clear_free_space();
  files_.remove(kNote);
  ASSERT_EQ(start(), "");
  EXPECT_TRUE(store_->scrub(next_, 0).value().is_in_round);
  EXPECT_FALSE(scrub_round());
}

}  // namespace
}  // namespace holdfast::scenarios
