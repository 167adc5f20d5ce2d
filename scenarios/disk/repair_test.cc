// A damaged store is repaired in place or copied, on a simulated disk that may lose power
// meanwhile.

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/disk/sim_files.h"
#include "storage/inspect.h"
#include "storage/repair/damaged_survivor.h"
#include "storage/repair/repairing_store.h"
#include "storage/test_records.h"

namespace holdfast::scenarios {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class Repair : public testing::Test {
 protected:
  static constexpr std::uint64_t kHourMs = 3'600'000;

  ~Repair() override { kill(); }

  // Each entry fills a block of its own.
  static Value entry(const std::string& name) {
    return storage::text("<" + name + ">" + std::string(5000, '.'));
  }

  static Action vote(std::uint64_t at, const std::string& name, std::uint64_t ballot = 1) {
    return storage::written({at}, {ballot}, entry(name));
  }

  static Action chosen(Action action) {
    action.learned = true;
    return action;
  }

  // Returns the error's text, or "".
  std::string start(const storage::RepairOptions& repair = {.rebuilds = true}) {
    const storage::LevelDbOptions options{.database = {.compression = compression_},
                                          .run_bytes = 1000,
                                          .summary_bytes = summary_bytes_,
                                          .wall_ms = [this] { return now_ms_; }};
    store_ = std::make_unique<storage::RepairingStore>(
        port_, "/log", options, storage::DurableOptions{.log_zeros = 4096}, repair);
    const auto opened = store_->open();
    if (opened) found_ = *opened;
    if (!opened) failure_ = opened.error().kind;
    return opened ? "" : opened.error().text;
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

  // Without its checkpoint, a member that is killed does not know its state.
  void kill_without_state() {
    kill();
    ASSERT_EQ(files_.remove("/log/CHECKPOINT"), sim::FileError::kNone);
  }

  // Damage in this file needs a whole copy.
  void break_current() { files_.find("/log/CURRENT")->bytes.front() = '?'; }

  std::vector<std::string> repaired_tables() const { return store_->opening().rebuilt->tables; }

  // Goes on as fill() has begun.
  void vote_up_to(std::uint64_t last) {
    for (std::uint64_t at = 7; at <= last; ++at)
      write({chosen(vote(at - 1, std::to_string(at - 1))), vote(at, std::to_string(at))});
  }

  // Adds `count` tables, each with four chosen entries from position 7 on.
  void add_tables(std::uint64_t count) {
    write({chosen(vote(6, "6"))});
    for (std::uint64_t at = 7; at < 7 + 4 * count; ++at) {
      write({chosen(vote(at, std::to_string(at)))});
      if (at % 4 == 2) restart();
    }
  }

  // A start moves the records of the log into a table.
  void restart() {
    stop();
    ASSERT_EQ(start(), "");
  }

  void write(std::vector<Action> actions) {
    ASSERT_TRUE(store_->write(storage::batch_of(std::move(actions))));
  }

  // Leaves a running voter that has learned the positions 0 to 5 by marks, and voted at 6.
  void fill(std::uint32_t format = kFormat4) {
    ASSERT_EQ(start(), "");
    Metadata metadata;
    metadata.status = Status::kVoting;
    metadata.promised = {7};
    metadata.cluster = 1;
    metadata.member = {1};
    metadata.confirmed_format = format;
    ASSERT_TRUE(store_->write({.metadata = metadata, .actions = {vote(0, "0")}}));
    for (std::uint64_t at = 1; at <= 6; ++at)
      write({chosen(vote(at - 1, std::to_string(at - 1))), vote(at, std::to_string(at))});
    restart();
  }

  sim::DamageSite site_of(const std::string& text) const {
    // The file of a log may have the bytes of an earlier log behind its end.
    for (const char* const ending : {".ldb", ".log"}) {
      for (const auto& [path, bytes] : files_.snapshot().files) {
        if (path.starts_with("/log/") && path.ends_with(ending) &&
            bytes.find(text) != std::string::npos)
          return {path, bytes.find(text)};
      }
    }
    ADD_FAILURE() << "no file has " << text;
    return {};
  }

  void flip(const sim::DamageSite& site) { files_.damage(site, sim::FileSystem::Damage::kBit, 0); }

  void flip(const std::string& name) { flip(site_of("<" + name + ">")); }

  std::vector<std::uint64_t> lost() const {
    std::vector<std::uint64_t> all;
    for (const Interval& interval : found_.metadata.lost.list()) {
      for (Position p = interval.first; p <= interval.last; p = p.next())
        all.push_back(p.value);
    }
    return all;
  }

  std::vector<Action> salvaged() {
    storage::FileEnv env(port_);
    const auto salvage = storage::Salvage::open(env, "/log").value();
    std::vector<Action> all;
    for (const auto records = salvage->records(); auto next = records->next().value();)
      if (next->learned) all.push_back(*next);
    return all;
  }

  bool passes_check() {
    stop();
    storage::FileEnv env(port_);
    const auto unlocked = [](const std::string&) { return std::optional<std::string>(); };
    return storage::inspect(env, "/log", unlocked).worst() == storage::Severity::kNote;
  }

  std::vector<std::uint64_t> trusted() { return storage::positions(salvaged()); }

  sim::DiskFaultCounts faults_;
  sim::FileSystem files_{sim::DirectoryModel::kStrictPosix};
  sim::SimFiles port_{files_, 1, faults_};
  const sim::RunningFiles running_{port_};
  std::unique_ptr<storage::RepairingStore> store_;
  Restored found_;
  std::optional<StoreError::Kind> failure_;
  storage::Compression compression_ = storage::Compression::kNone;
  std::uint64_t summary_bytes_ = 64 << 20;
  std::uint64_t now_ms_ = 1000 * kHourMs;
};

TEST_F(Repair, AMemberThatKnowsItsStateLosesOnlyTheDamagedEntry) {
  fill();
  const Restored before = found_;
  flip("2");
  flip("6");
  const auto read = store_->read({2}, {2}, 1);
  ASSERT_FALSE(read);
  EXPECT_TRUE(store_->close(read.error()));
  restart();
  EXPECT_THAT(lost(), ElementsAre(2));
  EXPECT_EQ(found_.metadata.status, Status::kVoting);
  EXPECT_EQ(found_.metadata.promised, before.metadata.promised);
  EXPECT_EQ(found_.unlearned, before.unlearned);
  EXPECT_EQ(store_->read({3}, {3}, 1).value().front(), chosen(vote(3, "3")));
  EXPECT_TRUE(store_->is_repairing() && files_.exists("/log.damaged"));

  found_.metadata.lost = {};
  ASSERT_TRUE(store_->write({.metadata = found_.metadata, .actions = {chosen(vote(2, "2"))}}));
  EXPECT_FALSE(store_->is_repairing() || files_.exists("/log.damaged"));
}

TEST_F(Repair, TheDamagedCopyIsRemovedLaterIfTheDiskRefusesAtFirst) {
  fill();
  stop();
  flip("2");
  restart();
  found_.metadata.lost = {};
  port_.set_errors(sim::DiskOperation::kDirectory, 1'000'000);
  ASSERT_TRUE(store_->write({.metadata = found_.metadata, .actions = {chosen(vote(2, "2"))}}));
  ASSERT_TRUE(files_.exists("/log.damaged"));
  port_.clear_errors();
  ASSERT_TRUE(store_->write({.actions = {vote(20, "20")}}));
  EXPECT_FALSE(files_.exists("/log.damaged"));
}

TEST_F(Repair, NoErrorOfTheDevicePassesForDamage) {
  fill();
  write({vote(7, "7")});
  restart();
  write({vote(8, "8")});
  const auto synced = files_.find("/log/SYNCED");
  const std::string before = synced->bytes;
  restart();
  stop();
  // SYNCED may lag behind, and then names a log that is retired.
  files_.write(*synced, 0, before);
  storage::FileEnv env(port_);
  const auto unlocked = [](const std::string&) { return std::optional<std::string>(); };
  for (const auto operation : {sim::DiskOperation::kOpen, sim::DiskOperation::kRead}) {
    for (std::uint64_t n = 1; n < 40; ++n) {
      port_.fail_nth(operation, n);
      for (const storage::Finding& finding : storage::inspect(env, "/log", unlocked).findings)
        EXPECT_NE(finding.severity, storage::Severity::kDamaged) << n << ": " << finding.text;
      port_.clear_errors();
    }
  }
}

TEST_F(Repair, FailedWritesOfTwoStartsCostNoEntry) {
  fill();
  vote_up_to(9);
  stop();
  const sim::FileSystemImage sound = files_.snapshot();
  for (std::uint64_t first = 1; first <= 8; ++first) {
    for (std::uint64_t second = 1; second <= 4; ++second) {
      files_.restore(sound);
      for (const auto& [nth, rebuilds] : {std::pair(first, false), std::pair(second, true)}) {
        port_.fail_nth(sim::DiskOperation::kAppend, nth);
        maybe(start({.rebuilds = rebuilds}).empty());
        port_.clear_errors();
        stop();
      }
      ASSERT_EQ(start(), "") << first << ", " << second;
      EXPECT_EQ(found_.learned.positions(), 9u) << first << ", " << second;
      stop();
    }
  }
}

TEST_F(Repair, TheSettingStopLeavesTheFilesAlone) {
  fill();
  stop();
  flip("2");
  EXPECT_THAT(start({}), HasSubstr("checksum mismatch"));
  EXPECT_FALSE(files_.exists("/log.damaged"));
  restart();
  EXPECT_THAT(lost(), ElementsAre(2)) << "the failed start has kept the state";
}

TEST_F(Repair, ASecondRebuildKeepsTheLostPositions) {
  fill();
  flip("2");
  restart();
  restart();
  flip("4");
  ASSERT_TRUE(store_->close(store_->read({4}, {4}, 1).error()));
  restart();
  EXPECT_THAT(lost(), ElementsAre(2, 4));
}

TEST_F(Repair, AThirdWholeCopyWithinADayIsRefused) {
  fill();
  for (int copy = 0; copy < 3; ++copy) {
    restart();
    stop();
    break_current();
  }
  now_ms_ += 23 * kHourMs;
  EXPECT_THAT(start(), HasSubstr("finding 3 within a day"));
  stop();
  now_ms_ += 2 * kHourMs;
  EXPECT_EQ(start(), "");
  EXPECT_EQ(store_->findings().size(), 3u);
}

TEST_F(Repair, ADamagedTableIsRewrittenAndNoOtherIsRead) {
  summary_bytes_ = 10'000;
  fill();
  add_tables(6);
  const sim::DamageSite site = site_of("<12>");
  flip(site);
  const auto read = store_->read({12}, {12}, 1);
  ASSERT_TRUE(store_->close(read.error()));
  const sim::DamageSite unread = site_of("<20>");
  flip(unread);
  const sim::FileSystemImage before = files_.snapshot();
  restart();
  EXPECT_THAT(lost(), ElementsAre(12)) << "the scrub will find the other one";
  EXPECT_THAT(repaired_tables(), ElementsAre(site.path.substr(5)));
  EXPECT_EQ(files_.find("/log.damaged/" + site.path.substr(5))->bytes, before.files.at(site.path));
  const sim::DamageSite other = site_of("<16>");
  EXPECT_EQ(files_.find(other.path)->bytes, before.files.at(other.path));
  flip(unread);
  EXPECT_TRUE(passes_check());
}

TEST_F(Repair, AnOlderVoteInAnotherTableDoesNotComeBack) {
  fill();
  write({vote(6, "other", 2)});
  restart();
  write({chosen(vote(6, "other", 2)), vote(7, "7")});
  restart();
  flip("other");
  restart();
  EXPECT_THAT(repaired_tables(), testing::SizeIs(1));
  EXPECT_THAT(lost(), ElementsAre(6));
  EXPECT_THAT(store_->read({6}, {6}, 1).value(), ElementsAre());
  EXPECT_TRUE(passes_check());
}

TEST_F(Repair, ALostTruncationStillSaysWhereTheLogBegins) {
  fill();
  write({chosen(vote(6, "6"))});
  restart();
  write({chosen(storage::written({7}, {1}, Value::truncate({3}))), chosen(vote(8, "8"))});
  restart();
  flip("8");
  restart();
  EXPECT_THAT(repaired_tables(), testing::SizeIs(1));
  EXPECT_THAT(lost(), ElementsAre(7, 8));
  EXPECT_EQ(found_.begin.position, Position{3});
  EXPECT_TRUE(passes_check());
}

TEST_F(Repair, AMemberThatHasCrashedKeepsItsVote) {
  fill();
  Metadata promise = found_.metadata;
  promise.promised = {9};
  ASSERT_TRUE(store_->write({.metadata = promise, .actions = {vote(7, "7", 9)}}));
  kill();
  files_.lose_power({}, 1);
  flip("2");
  restart();
  EXPECT_THAT(lost(), ElementsAre(2));
  EXPECT_EQ(found_.metadata.promised, Ballot{9});
  EXPECT_THAT(found_.unlearned, ElementsAre(vote(6, "6"), vote(7, "7", 9)));
}

// The entries fill several memtables, so the checkpoint of the start is long out of date.
TEST_F(Repair, EachNewLogGetsACheckpoint) {
  fill();
  vote_up_to(1999);
  port_.drain();
  kill();
  flip("100");
  restart();
  EXPECT_THAT(lost(), ElementsAre(100));
  EXPECT_THAT(found_.unlearned, ElementsAre(vote(1999, "1999")));
}

TEST_F(Repair, ACrashAndADamagedOpenVoteCostTheVote) {
  fill();
  kill();
  flip("6");
  restart();
  EXPECT_TRUE(found_.metadata.is_rebuilt_empty());
}

TEST_F(Repair, ACheckpointIsVoidOnceItsLogIsRetired) {
  fill();
  const std::string checkpoint = files_.find("/log/CHECKPOINT")->bytes;
  write({vote(7, "7")});
  restart();
  kill();
  sim::FileSystemImage image = files_.snapshot();
  image.files["/log/CHECKPOINT"] = checkpoint;
  files_.restore(image);
  flip("2");
  restart();
  EXPECT_TRUE(found_.metadata.is_rebuilt_empty());
}

TEST_F(Repair, ABadSectorThatSpoilsTwoMebibytesIsRepaired) {
  fill();
  vote_up_to(700);
  restart();
  stop();
  constexpr std::uint64_t kLargestFolio = 12;
  files_.damage(site_of("<20>"), sim::FileSystem::Damage::kSector, kLargestFolio);
  ASSERT_EQ(start(), "");
  EXPECT_THAT(repaired_tables(), testing::SizeIs(1));
  EXPECT_THAT(lost().size(), testing::AllOf(testing::Gt(400u), testing::Lt(430u)));
}

TEST_F(Repair, AWholeCopyIsNotBegunWithoutRoom) {
  fill();
  stop();
  break_current();
  EXPECT_THAT(start({.rebuilds = true, .free_bytes = [] { return 20'000; }}),
              HasSubstr("no room for a second copy"));
  restart();
  EXPECT_THAT(lost(), ElementsAre());
}

TEST_F(Repair, AnOldDirectoryGetsFormat4AndKeepsItsVote) {
  fill(2);
  Restored before = found_;
  flip("2");
  restart();
  before.metadata.confirmed_format = kFormat4;
  before.metadata.lost.add({2});
  EXPECT_EQ(found_.metadata, before.metadata);
  EXPECT_EQ(found_.unlearned, before.unlearned);
}

TEST_F(Repair, AnOldDirectoryWithoutItsStateGetsFormat4Too) {
  fill(2);
  kill_without_state();
  flip("2");
  restart();
  EXPECT_TRUE(found_.metadata.is_rebuilt_empty());
  EXPECT_EQ(found_.metadata.stored_format(), kFormat4);
}

TEST_F(Repair, WithoutItsStateAMemberKeepsOnlyChosenEntries) {
  fill();
  kill_without_state();
  flip("2");
  EXPECT_THAT(start({.rebuilds = true, .members = 2}), HasSubstr("a cluster of 3 members"));
  EXPECT_FALSE(files_.exists("/log.new"));
  restart();
  EXPECT_TRUE(found_.metadata.is_rebuilt_empty());
  EXPECT_THAT(found_.unlearned, ElementsAre());
  EXPECT_THAT(storage::positions(store_->read({}, {9}, SIZE_MAX).value()),
              ElementsAre(0, 1, 3, 4, 5));
}

TEST_F(Repair, AStateFileIsVoidAfterAnotherOpening) {
  fill();
  stop();
  const std::string state = files_.find("/log/STATE")->bytes;
  ASSERT_EQ(start(), "");
  write({vote(7, "7")});
  kill_without_state();
  sim::FileSystemImage image = files_.snapshot();
  image.files["/log/STATE"] = state;
  files_.restore(image);
  flip("2");
  ASSERT_EQ(start(), "");
  EXPECT_TRUE(found_.metadata.is_rebuilt_empty());
}

TEST_F(Repair, ABadSectorIsRepairedOnlyWithTheState) {
  fill();
  stop();
  const sim::FileSystemImage stopped = files_.snapshot();
  sim::DamageSite site = site_of("<2>");
  site.at += 2000;
  for (const char* const state : {"/log/STATE", "/log/CHECKPOINT"})
    ASSERT_EQ(files_.remove(state), sim::FileError::kNone);
  files_.damage(site, sim::FileSystem::Damage::kSector, 0);
  EXPECT_THAT(start(), HasSubstr("Input/output error"));
  kill();
  files_.restore(stopped);
  files_.damage(site, sim::FileSystem::Damage::kSector, 0);
  ASSERT_EQ(start(), "");
  EXPECT_THAT(lost(), ElementsAre(2));
}

TEST_F(Repair, AFullDiskRefusesTheRebuildAndLosesNothing) {
  fill();
  vote_up_to(50);
  restart();
  // The second start removes the large write-ahead log, which would make room.
  restart();
  stop();
  flip("20");
  port_.set_free_space(20'000);
  EXPECT_THAT(start(), HasSubstr("no room for one more table"));
  EXPECT_FALSE(files_.exists("/log.new"));
  port_.clear_free_space();
  restart();
  EXPECT_THAT(lost(), ElementsAre(20));
}

// The error may pass, so the exit code must not say that the files are damaged.
TEST_F(Repair, AReadErrorOnAFullDiskStaysAReadError) {
  fill();
  vote_up_to(50);
  restart();
  restart();
  stop();
  sim::DamageSite site = site_of("<20>");
  site.at += 2000;
  files_.damage(site, sim::FileSystem::Damage::kSector, 0);
  port_.set_free_space(20'000);
  EXPECT_THAT(start(), HasSubstr("no room for one more table"));
  EXPECT_EQ(failure_, StoreError::Kind::kIo);
}

TEST_F(Repair, ADamagedBlockExposesNoOlderVote) {
  fill();
  write({vote(6, "other", 2)});
  restart();
  write({chosen(vote(6, "other", 2)), vote(7, "7")});
  restart();
  flip("other");
  EXPECT_THAT(trusted(), ElementsAre(0, 1, 2, 3, 4, 5)) << "without the state";
  stop();
  EXPECT_THAT(trusted(), ElementsAre(0, 1, 2, 3, 4, 5));
}

TEST_F(Repair, ADamagedBatchOfALogExposesNoOlderVote) {
  fill();
  write({vote(6, "other", 2)});
  write({chosen(vote(6, "other", 2)), vote(7, "7")});
  write({chosen(vote(7, "7"))});
  stop();
  flip("other");
  EXPECT_THAT(trusted(), ElementsAre(0, 1, 2, 3, 4, 5, 7));
}

// The block has the metadata and the newest entry, so its keys enclose the whole log.
TEST_F(Repair, AWideBlockCostsNoVotesWhoseMarksFollowWithoutAGap) {
  fill();
  ASSERT_TRUE(store_->write({.metadata = found_.metadata, .actions = {vote(7, "7")}}));
  restart();
  stop();
  flip("7");
  EXPECT_THAT(trusted(), ElementsAre(0, 1, 2, 3, 4, 5));
}

TEST_F(Repair, ADamagedTruncationExposesNoVoteOfARun) {
  fill();
  const auto small = [](std::uint64_t at) {
    return storage::written({at}, {1}, storage::text("small"));
  };
  write({small(7), small(8), small(9)});
  restart();
  write({chosen(storage::written({10}, {1}, Value::truncate({9})))});
  ASSERT_TRUE(store_->erase_below({8}, 100));
  restart();
  write({chosen(small(9)), vote(11, "11")});
  restart();
  kill();
  // The middle one of the three tables has the TRUNCATE, and the deletions.
  std::vector<std::string> tables;
  for (const auto& [path, bytes] : files_.snapshot().files)
    if (path.ends_with(".ldb")) tables.push_back(path);
  ASSERT_GE(tables.size(), 3u);
  flip(sim::DamageSite{*(tables.end() - 2), 20});
  EXPECT_THAT(trusted(), testing::Not(testing::Contains(7)));
}

TEST_F(Repair, EveryFlippedByteLeavesTheOtherBlocks) {
  for (const auto compression : {storage::Compression::kNone, storage::Compression::kSnappy}) {
    compression_ = compression;
    fill();
    kill();
    const sim::FileSystemImage sound = files_.snapshot();
    const std::vector<Action> all = salvaged();
    ASSERT_EQ(all.size(), 6u);
    for (const auto& [path, bytes] : sound.files) {
      for (std::size_t at = 0; at<bytes.size(); at += bytes.size() - at> 400 ? 97 : 1) {
        files_.restore(sound);
        flip(sim::DamageSite{path, at});
        const std::vector<Action> left = salvaged();
        ASSERT_THAT(left, testing::IsSubsetOf(all)) << path << " " << at;
        // A block has one entry, and may have the only mark for the entry before.
        ASSERT_GE(left.size(), 4u) << path << " " << at;
      }
    }
    files_.wipe();
  }
}

TEST_F(Repair, AStopSavesTheEntriesOfALogWithAHole) {
  fill();
  for (std::uint64_t at = 7; at < 10; ++at)
    write({chosen(vote(at, std::to_string(at)))});
  files_.damage(site_of("<8>"), sim::FileSystem::Damage::kBlock, 0);
  EXPECT_TRUE(store_->close());
  restart();
  EXPECT_EQ(found_.learned.positions(), 9u);
  EXPECT_THAT(lost(), ElementsAre());
}

TEST_F(Repair, AStoreThatMissesAFileTakesNoMoreWrites) {
  fill();
  write({vote(7, "7")});
  ASSERT_TRUE(store_->look_at_files());
  ASSERT_EQ(files_.remove(site_of("<7>").path), sim::FileError::kNone);
  EXPECT_THAT(store_->look_at_files().error().text, HasSubstr(".log: was deleted or moved"));
  EXPECT_FALSE(store_->write(storage::batch_of({vote(8, "8")})));
}

TEST_F(Repair, AFindingInTheFutureAgesFromTheNextStart) {
  fill();
  stop();
  flip("2");
  now_ms_ += 720 * kHourMs;
  ASSERT_EQ(start(), "");
  now_ms_ -= 720 * kHourMs;
  const std::uint64_t corrected = now_ms_;
  restart();
  now_ms_ += kHourMs;
  restart();
  EXPECT_EQ(store_->findings().back().at_ms, corrected);
}

TEST_F(Repair, ACutTableKeepsItsFirstBlocks) {
  fill();
  stop();
  files_.damage(site_of("<4>"), sim::FileSystem::Damage::kEnd, 1);
  ASSERT_EQ(start(), "");
  EXPECT_THAT(lost(), ElementsAre(4, 5));
  EXPECT_EQ(found_.unlearned, std::vector{vote(6, "6")});
}

TEST_F(Repair, APowerFailureAtAnyMomentLosesNothingMore) {
  fill();
  stop();
  flip("2");
  sim::FileSystemImage damaged = files_.snapshot();
  damaged.directories.push_back("/log/state");
  damaged.files["/log/state/own"] = "saved";
  std::size_t voters = 0;
  bool has_ended = false;
  for (std::uint64_t changes = 0; !has_ended; ++changes) {
    files_.restore(damaged);
    port_.die_after(changes, changes);
    has_ended = start().empty() && !port_.dead();
    port_.die();
    stop();
    files_.lose_power({}, changes);
    port_.begin_life();
    ASSERT_EQ(start(), "") << changes;
    ASSERT_NE(files_.find("/log/state/own"), nullptr) << changes;
    ASSERT_EQ(found_.learned.positions(), 5u) << changes;
    // A start that is interrupted before it has found the damage leaves no state.
    if (!found_.metadata.is_rebuilt_empty()) {
      ++voters;
      ASSERT_THAT(lost(), ElementsAre(2)) << changes;
      ASSERT_EQ(found_.unlearned.size(), 1u) << changes;
    }
    kill();
  }
  EXPECT_GT(voters, 20u);
}

TEST_F(Repair, AStoreThatIsMadeBetweenTheRenamesOutranksTheCopy) {
  fill();
  stop();
  ASSERT_EQ(files_.rename("/log", "/log.new"), sim::FileError::kNone);
  ASSERT_EQ(files_.make_directory("/log.damaged"), sim::FileError::kNone);
  ASSERT_TRUE(storage::make_durable_store(port_, "/log")->open());
  ASSERT_EQ(start(), "");
  EXPECT_EQ(found_.end, std::nullopt);
  EXPECT_FALSE(files_.exists("/log.new"));
}

}  // namespace
}  // namespace holdfast::scenarios
