// Tests LevelDB on the files of a simulated machine.

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>  // lint: allow(thread) the hook must leave other threads alone
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/disk/disk_host_fixture.h"

#include "scenarios/disk/leveldb_fixture.h"

namespace holdfast::scenarios {
namespace {

using ::testing::HasSubstr;

class LevelDbTest : public ::testing::Test {
 protected:
  sim::DiskFaultCounts faults_;
  sim::FileSystem files_{sim::DirectoryModel::kStrictPosix};
  sim::SimFiles port_{files_, 42, faults_};
};

TEST_F(LevelDbTest, LevelDbOnAFullDiskFailsThenRecovers) {
  {
    Database database(port_, DirectorySyncs::kAdded);
    ASSERT_TRUE(database.opened());
    EXPECT_TRUE(database.put("a", "acknowledged").ok());
    port_.set_free_space(1000);
    EXPECT_THAT(database.put("b", std::string(5000, 'b')).ToString(),
                HasSubstr("No space left on device"));
  }
  port_.begin_life();
  port_.clear_free_space();
  Database database(port_, DirectorySyncs::kAdded);
  ASSERT_TRUE(database.opened()) << database.why_not();
  std::string value;
  EXPECT_TRUE(database.get("a", &value).ok());
  EXPECT_EQ(value, "acknowledged");
  EXPECT_TRUE(database.put("b", "fits now").ok());
}

// An error reaches the caller by the next write at the latest, unless it hit a log that is no
// longer needed.  No acknowledged write may be missing afterwards.
TEST(LevelDbErrors, NoInjectedErrorLosesAnything) {
  const std::vector<sim::DiskOperation> kinds = {
      sim::DiskOperation::kOpen, sim::DiskOperation::kAppend, sim::DiskOperation::kSync};
  for (const sim::DiskOperation kind : kinds) {
    int told = 0;
    for (std::uint64_t nth = 1; nth <= 60; ++nth) {
      sim::DiskFaultCounts faults;
      sim::FileSystem files(sim::DirectoryModel::kStrictPosix);
      sim::SimFiles port(files, 7, faults);
      int acknowledged = 0;
      bool reported = false;
      {
        Database database(port, DirectorySyncs::kAdded);
        ASSERT_TRUE(database.opened());
        port.fail_nth(kind, nth);
        while (!reported && acknowledged < 100) {
          reported = !database.put(std::to_string(acknowledged), std::string(2'000, 'v')).ok();
          if (!reported) ++acknowledged;
        }
        told += reported ? 1 : 0;
        port.die();
        port.drain();
      }
      files.lose_power({.data = sim::UnsyncedData::kPrefix}, nth);
      port.begin_life();
      port.clear_errors();
      Database database(port, DirectorySyncs::kAdded);
      ASSERT_TRUE(database.opened()) << database.why_not();
      for (int i = 0; i < acknowledged; ++i) {
        std::string value;
        EXPECT_TRUE(database.get(std::to_string(i), &value).ok()) << i;
      }
    }
    EXPECT_GT(told, 5) << sim::name_of(sim::error_fault(kind));
  }
}

TEST_F(LevelDbTest, WaitsInsideLevelDbRunTheQueuedWork) {
  Database database(port_, DirectorySyncs::kAdded);
  const sim::RunningFiles running(port_);
  leveldb::WriteOptions options;
  // The test does not call drain(), so the second switch of memtables has to wait for the first
  // flush.
  for (int i = 0; i < 2'000; ++i) {
    ASSERT_TRUE(database.db().Put(options, std::to_string(i), std::string(1'000, 'v')).ok());
  }
  database.db().CompactRange(nullptr, nullptr);
  port_.drain();
  std::string value;
  EXPECT_TRUE(database.get("1999", &value).ok());
}

TEST_F(LevelDbTest, ALifeEndsWithBackgroundWorkQueued) {
  {
    Database database(port_, DirectorySyncs::kAdded);
    leveldb::WriteOptions options;
    int written = 0;
    while (!port_.has_background_work() && written < 1'000) {
      ASSERT_TRUE(
          database.db().Put(options, std::to_string(written++), std::string(1'000, 'v')).ok());
    }
    ASSERT_TRUE(port_.has_background_work());
    port_.die();
  }
  EXPECT_FALSE(port_.has_background_work());
  port_.begin_life();
}

TEST_F(LevelDbTest, OtherThreadsReallyWait) {
  std::mutex mutex;
  std::condition_variable condition;
  bool waits = false;
  bool ready = false;
  bool woken = false;
  const sim::RunningFiles running(port_);
  // lint: allow(thread) the hook must leave other threads alone
  std::thread waiter([&] {
    std::unique_lock<std::mutex> lock(mutex);
    waits = true;
    condition.wait(lock, [&] { return ready; });
    woken = true;
  });
  while (!ready) {
    const std::lock_guard<std::mutex> lock(mutex);
    ready = waits;
  }
  condition.notify_all();
  waiter.join();
  EXPECT_TRUE(woken);
}

TEST_F(LevelDbTest, ADeadlockIsTold) {
  std::mutex mutex;
  std::condition_variable condition;
  const auto wait_for_ever = [&] {
    const sim::RunningFiles running(port_);
    std::unique_lock<std::mutex> lock(mutex);
    condition.wait(lock);
  };
  EXPECT_DEATH(wait_for_ever(), "deadlock: LevelDB waits");
  EXPECT_DEATH(storage::FileEnv(port_).StartThread(nullptr, nullptr), "starts no thread");
}

// Opens, writes and compacts LevelDB inside disk jobs, and crashes it, over six boots.
std::uint64_t digest_of_lives(std::uint64_t seed, std::uint32_t turns) {
  sim::TestHost host;
  StackPool stacks;
  sim::DiskOptions options;
  options.turns_per_million = turns;
  sim::SimDisk disk(NodeId{3}, seed, options, host, stacks);
  sim::SimFiles& files = disk.files();
  int acknowledged = 0;
  for (std::uint64_t life = 0; life < 6; ++life) {
    std::unique_ptr<Database> database;
    disk.submit(
        Lane::kCommit,
        [&] { database = std::make_unique<Database>(files, DirectorySyncs::kAdded); },
        nullptr);
    host.run(disk);
    EXPECT_TRUE(database->opened()) << database->why_not();
    for (int i = 0; i < acknowledged; ++i) {
      std::string value;
      EXPECT_TRUE(database->get("key" + std::to_string(i), &value).ok()) << life << " " << i;
    }
    bool ok = false;  // The job that the crash below interrupts also writes `ok`.
    for (int i = 0; i < 60; ++i) {
      disk.submit(
          Lane::kCommit,
          [&] {
            ok = database->put("key" + std::to_string(acknowledged), std::string(2'000, 'v')).ok();
          },
          [&] { acknowledged += ok ? 1 : 0; });
      disk.submit(
          Lane::kBulk, [&] { database->db().CompactRange(nullptr, nullptr); }, nullptr);
      if (i < 59) host.run(disk);
    }
    disk.crash({.commit = {.kind = sim::JobFate::Kind::kCut, .operation = life, .tear = life},
                .bulk = {.kind = sim::JobFate::Kind::kCut, .operation = 2 * life},
                .first = life % 2 == 0 ? Lane::kBulk : Lane::kCommit,
                .power = sim::PowerLoss{.data = sim::UnsyncedData::kTorn,
                                        .entries = sim::UnsyncedEntries::kSubset}});
    database.reset();
    disk.boot();
  }
  EXPECT_GE(acknowledged, 6 * 59);
  return disk.digest();
}

TEST(LevelDbLives, LevelDbLivesThroughCrashesTheSameWayTwice) {
  for (const std::uint32_t turns : {0u, 300'000u}) {
    EXPECT_EQ(digest_of_lives(11, turns), digest_of_lives(11, turns));
    EXPECT_NE(digest_of_lives(11, turns), digest_of_lives(12, turns));
  }
  EXPECT_NE(digest_of_lives(11, 0), digest_of_lives(11, 300'000));
}

}  // namespace
}  // namespace holdfast::scenarios
