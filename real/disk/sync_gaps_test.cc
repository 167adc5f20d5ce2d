#include "real/disk/sync_gaps.h"

#include <atomic>
#include <thread>

#include <gtest/gtest.h>

#include "real/wire/monotonic.h"

namespace holdfast::real {
namespace {

constexpr Duration kMinute = Duration::seconds(60);

Instant ago(Duration time) {
  return Instant::at(monotonic_now().ns() - time.ns());
}

// Reports many syncs that each last `took` and follow a pause of `gap`.  The last one ends now.
void sync_often(SyncGaps& gaps, Duration took, Duration gap) {
  constexpr int kSyncs = 100;
  Instant ended = ago((took + gap) * kSyncs);
  for (int i = 0; i < kSyncs; ++i) {
    const Instant began = ended + gap;
    ended = began + took;
    gaps.synced(1, began, ended);
  }
}

// Keeps reporting quick syncs from another thread until it is destroyed.
class BusyLog {
 public:
  explicit BusyLog(SyncGaps& gaps)
      : thread_([&] {
          for (; !ended_; std::this_thread::yield()) {
            const Instant now = monotonic_now();
            gaps.synced(1, now, now);
          }
        }) {}

  ~BusyLog() {
    ended_ = true;
    thread_.join();
  }

 private:
  std::atomic<bool> ended_ = false;
  std::thread thread_;
};

TEST(SyncGapsTest, ThereAreNoneWhileNoLogIsWritten) {
  SyncGaps gaps(kMinute);
  EXPECT_FALSE(gaps.wait(0));
  gaps.synced(1, ago(kMinute * 3), ago(kMinute * 2));
  EXPECT_FALSE(gaps.wait(0));
}

TEST(SyncGapsTest, ThereAreNoneWhileTheDiskIsBusyWithLogs) {
  SyncGaps gaps(kMinute);
  sync_often(gaps, Duration::microseconds(300), Duration::microseconds(100));
  EXPECT_FALSE(gaps.wait(0));
}

TEST(SyncGapsTest, OneBeginsWhenALogWasSynced) {
  SyncGaps gaps(kMinute);
  sync_often(gaps, Duration::microseconds(100), Duration::microseconds(300));
  const std::uint64_t before = gaps.synced_bytes();
  const BusyLog log(gaps);
  EXPECT_TRUE(gaps.wait(0));
  EXPECT_GT(gaps.synced_bytes(), before);
}

TEST(SyncGapsTest, ATableWaitsForTheLogs) {
  SyncGaps gaps(kMinute);
  sync_often(gaps, Duration::microseconds(100), Duration::microseconds(300));
  const std::uint64_t wanted = gaps.synced_bytes() + 1000;
  const BusyLog log(gaps);
  EXPECT_TRUE(gaps.wait(wanted));
  EXPECT_GE(gaps.synced_bytes(), wanted);
}

TEST(SyncGapsTest, ButNotForEver) {
  SyncGaps gaps(Duration::seconds(1));
  sync_often(gaps, Duration::microseconds(100), Duration::microseconds(300));
  const BusyLog log(gaps);
  EXPECT_TRUE(gaps.wait(std::uint64_t{1} << 60));
}

TEST(SyncGapsTest, ALateTableWaitsForNoGap) {
  SyncGaps gaps(kMinute);
  sync_often(gaps, Duration::microseconds(100), Duration::microseconds(300));
  const std::uint64_t wanted = gaps.synced_bytes();
  gaps.synced(SyncGaps::kLateBytes, monotonic_now(), monotonic_now());
  EXPECT_FALSE(gaps.wait(wanted));
}

}  // namespace
}  // namespace holdfast::real
