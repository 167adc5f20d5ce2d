#include "sim/disk/sim_disk.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/disk/disk_host_fixture.h"

namespace holdfast::sim {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SimDiskTest : public ::testing::Test {
 protected:
  // Submits a job that adds `name` to the trace.  Its completion adds `name` followed by "!".
  void submit(Lane lane, const std::string& name) {
    disk_.submit(
        lane,
        [this, name] { trace_.push_back(name); },
        [this, name] { trace_.push_back(name + "!"); });
  }

  // Returns a job that writes letters to a file, with one operation for each, and then syncs the
  // file.
  Disk::Job write_letters(const std::string& path, int letters) {
    return [this, path, letters] {
      std::unique_ptr<OpenFile> file;
      if (disk_.files().open(path, Opening::kEmpty, &file) != 0) return;
      for (int i = 0; i < letters; ++i)
        (void)file->write(static_cast<std::uint64_t>(i),
                          std::string(1, static_cast<char>('a' + i)));
      (void)file->sync();
      (void)disk_.files().sync_directory("/");
    };
  }

  std::string read(const std::string& path) {
    const FileSystemImage image = disk_.snapshot();
    const auto found = image.files.find(path);
    return found == image.files.end() ? "(no file)" : found->second;
  }

  TestHost host_;
  StackPool stacks_;
  SimDisk disk_{NodeId{1}, 1, DiskOptions{}, host_, stacks_};
  std::vector<std::string> trace_;
};

TEST_F(SimDiskTest, NothingRunsInsideSubmit) {
  submit(Lane::kCommit, "a");
  EXPECT_THAT(trace_, IsEmpty());
  EXPECT_FALSE(disk_.idle());
  host_.run(disk_);
  EXPECT_THAT(trace_, ElementsAre("a", "a!"));
  EXPECT_TRUE(disk_.idle());
}

TEST_F(SimDiskTest, LanesAreQueuesThatDoNotWaitForEachOther) {
  DiskOptions options;
  options.bulk.base = Duration::seconds(1);
  options.commit.tail_per_million = 0;
  SimDisk disk(NodeId{1}, 1, options, host_, stacks_);
  const auto job = [this](const std::string& name) {
    return [this, name] { trace_.push_back(name); };
  };
  disk.submit(Lane::kBulk, job("slow"), nullptr);
  disk.submit(Lane::kCommit, job("1"), nullptr);
  disk.submit(Lane::kCommit, job("2"), nullptr);
  disk.submit(Lane::kCommit, job("3"), nullptr);
  EXPECT_EQ(host_.wakeups.size(), 2u) << "one job of a lane is in flight";
  host_.run(disk);
  EXPECT_THAT(trace_, ElementsAre("1", "2", "3", "slow"));
}

TEST_F(SimDiskTest, AJobMaySubmitTheNextFromItsEnd) {
  disk_.submit(
      Lane::kCommit, [this] { trace_.push_back("a"); }, [this] { submit(Lane::kCommit, "b"); });
  host_.run(disk_);
  EXPECT_THAT(trace_, ElementsAre("a", "b", "b!"));
}

TEST_F(SimDiskTest, LatencyIsDrawnPerJobAndBounded) {
  DiskOptions options;
  options.commit = {.base = Duration::microseconds(100),
                    .spread = Duration::microseconds(50),
                    .tail_per_million = 100'000,
                    .tail_doublings_max = 3};
  const auto latencies = [&](std::uint64_t seed) {
    TestHost host;
    SimDisk disk(NodeId{2}, seed, options, host, stacks_);
    std::vector<std::int64_t> result;
    for (int i = 0; i < 1'000; ++i) {
      disk.submit(
          Lane::kCommit, [] {}, nullptr);
      result.push_back((host.wakeups.front().at - host.now).ns());
      host.step(disk);
    }
    const auto tails = static_cast<std::size_t>(
        std::count_if(result.begin(), result.end(), [](std::int64_t ns) { return ns >= 150'000; }));
    EXPECT_EQ(tails, disk.faults().of(DiskFault::kTailLatency));
    return result;
  };
  const std::vector<std::int64_t> first = latencies(5);
  EXPECT_EQ(first, latencies(5));
  EXPECT_NE(first, latencies(6));
  EXPECT_GE(*std::min_element(first.begin(), first.end()), 100'000);
  const std::int64_t longest = *std::max_element(first.begin(), first.end());
  EXPECT_GE(longest, 800'000);
  EXPECT_LT(longest, 150'000 * 8);
}

TEST_F(SimDiskTest, SlowDisksTakeLongerAndStalledOnesWait) {
  disk_.set_slow(10);
  submit(Lane::kCommit, "a");
  EXPECT_GE(host_.wakeups.front().at, Duration::microseconds(1'500));
  disk_.set_stalled();
  host_.run(disk_);
  EXPECT_THAT(trace_, IsEmpty());
  disk_.clear_stalled();
  host_.run(disk_);
  EXPECT_THAT(trace_, ElementsAre("a", "a!"));
  EXPECT_EQ(disk_.faults().of(DiskFault::kSlow), 1u);
  EXPECT_EQ(disk_.faults().of(DiskFault::kStall), 1u);
}

TEST_F(SimDiskTest, DroppedJobsNeverHappened) {
  submit(Lane::kCommit, "commit");
  submit(Lane::kBulk, "bulk");
  submit(Lane::kBulk, "queued");
  disk_.crash({});
  submit(Lane::kCommit, "late");
  EXPECT_FALSE(disk_.alive());
  EXPECT_EQ(disk_.files().sync_directory("/"), EIO);
  host_.run(disk_);
  disk_.boot();
  host_.run(disk_);
  EXPECT_THAT(trace_, IsEmpty());
  EXPECT_EQ(disk_.faults().of(DiskFault::kJobDropped), 2u);
  submit(Lane::kCommit, "next life");
  host_.run(disk_);
  EXPECT_THAT(trace_, ElementsAre("next life", "next life!"));
}

TEST_F(SimDiskTest, WakeupsOfADeadLifeCompleteNothing) {
  submit(Lane::kCommit, "old");
  disk_.crash({});
  disk_.boot();
  submit(Lane::kCommit, "new");
  const std::uint64_t stale = host_.wakeups.front().ticket;
  disk_.complete(stale);
  EXPECT_THAT(trace_, IsEmpty());
}

TEST_F(SimDiskTest, ACutJobStopsAtItsOperationInEitherLane) {
  for (const Lane lane : {Lane::kCommit, Lane::kBulk}) {
    // The job has eight operations (0 to 7): a creation, five appends, a sync and a directory sync.
    // The crash is also planned at 8 and 9, where it must find the job finished.
    for (std::uint64_t operation = 0; operation <= 9; ++operation) {
      const std::string path = "/f" + std::to_string(operation);
      bool answered = false;
      disk_.submit(lane, write_letters(path, 5), [&answered] { answered = true; });
      const JobFate cut{.kind = JobFate::Kind::kCut, .operation = operation, .tear = 0};
      const std::uint64_t cuts = disk_.faults().of(DiskFault::kJobCut);
      disk_.crash({.commit = cut, .bulk = cut, .power = std::nullopt});
      disk_.boot();
      EXPECT_FALSE(answered);
      EXPECT_EQ(disk_.faults().of(DiskFault::kJobCut) - cuts, operation < 8 ? 1u : 0u);
      const std::size_t least = operation == 0 ? 0 : std::min<std::size_t>(operation - 1, 5);
      if (operation == 0) {
        EXPECT_FALSE(disk_.files().exists(path));
      } else {
        EXPECT_TRUE(std::string("abcde").starts_with(read(path))) << read(path);
        EXPECT_GE(read(path).size(), least);
        EXPECT_LE(read(path).size(), least + 1);
      }
    }
  }
}

TEST_F(SimDiskTest, AfterACutTheOtherLanesJobIsDropped) {
  const auto crash = [this](Lane first) {
    disk_.wipe();
    disk_.submit(Lane::kCommit, write_letters("/commit", 2), nullptr);
    disk_.submit(Lane::kBulk, write_letters("/bulk", 2), nullptr);
    disk_.crash({.commit = {.kind = JobFate::Kind::kCut, .operation = 3},
                 .bulk = {.kind = JobFate::Kind::kCompleted},
                 .first = first,
                 .power = std::nullopt});
    disk_.boot();
  };
  crash(Lane::kCommit);
  EXPECT_EQ(read("/commit"), "ab");
  EXPECT_FALSE(disk_.files().exists("/bulk"));
  crash(Lane::kBulk);
  EXPECT_EQ(read("/commit"), "ab");
  EXPECT_EQ(read("/bulk"), "ab");
  EXPECT_EQ(disk_.faults().of(DiskFault::kJobUnanswered), 1u);
}

TEST_F(SimDiskTest, PowerLossIsDecidedAtBoot) {
  const auto life = [this](std::optional<PowerLoss> power) {
    disk_.submit(
        Lane::kCommit,
        [this] {
          std::unique_ptr<OpenFile> file;
          EXPECT_EQ(disk_.files().open("/f", Opening::kEmpty, &file), 0);
          EXPECT_EQ(file->write(0, "unsynced"), 0);
        },
        nullptr);
    host_.run(disk_);
    disk_.crash({.power = power});
    disk_.boot();
    return disk_.files().exists("/f");
  };
  EXPECT_TRUE(life(std::nullopt)) << "only the process died";
  EXPECT_FALSE(life(PowerLoss{})) << "it was still unsynced";
  EXPECT_TRUE(life(PowerLoss{.data = UnsyncedData::kLost, .entries = UnsyncedEntries::kKept}));
  EXPECT_EQ(read("/f"), "");
  EXPECT_EQ(disk_.faults().of(DiskFault::kProcessKilled), 1u);
  EXPECT_EQ(disk_.faults().of(DiskFault::kDataLost), 1u);
  EXPECT_EQ(disk_.faults().of(DiskFault::kEntriesLost), 1u);
}

TEST_F(SimDiskTest, WipeAndStaleCopy) {
  disk_.submit(Lane::kCommit, write_letters("/f", 3), nullptr);
  host_.run(disk_);
  const FileSystemImage image = disk_.snapshot();
  disk_.crash({});
  disk_.wipe();
  EXPECT_FALSE(disk_.files().exists("/f"));
  disk_.restore_snapshot(image);
  EXPECT_EQ(read("/f"), "abc");
  EXPECT_EQ(disk_.flip_bit("f", 1), "/f");
  EXPECT_EQ(read("/f"), "cbc");
  EXPECT_EQ(disk_.used_bytes(), 3u);
}

TEST_F(SimDiskTest, ErrorsOfTheOptionsReturnWhenOthersAreCleared) {
  DiskOptions options;
  options.errors_per_million[static_cast<std::size_t>(DiskOperation::kDirectory)] = 1'000'000;
  SimDisk disk(NodeId{1}, 1, options, host_, stacks_);
  EXPECT_EQ(disk.files().sync_directory("/"), EIO);
  disk.set_errors(DiskOperation::kDirectory, 0);
  EXPECT_EQ(disk.files().sync_directory("/"), 0);
  disk.clear_errors();
  EXPECT_EQ(disk.files().sync_directory("/"), EIO);
  EXPECT_EQ(disk.faults().of(DiskFault::kDirectoryError), 2u);
}

TEST(SimDiskFaults, EveryFaultHasAName) {
  for (std::size_t fault = 0; fault < kDiskFaultCount; ++fault) {
    EXPECT_FALSE(name_of(static_cast<DiskFault>(fault)).empty());
  }
}

}  // namespace
}  // namespace holdfast::sim
