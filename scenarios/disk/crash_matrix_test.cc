// Simulates each kind of power loss at every file operation of real LevelDB.  Acknowledged writes
// must survive, and the write in flight must survive as a whole or not at all.

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/env/hash.h"

#include "sim/disk/disk_options.h"
#include "sim/disk/file_system.h"
#include "sim/disk/sim_files.h"

#include "scenarios/disk/leveldb_fixture.h"

namespace holdfast::scenarios {
namespace {

using sim::DirectoryModel;
using sim::PowerLoss;
using sim::RunningFiles;
using sim::UnsyncedData;
using sim::UnsyncedEntries;

using Contents = std::map<std::string, std::string>;

constexpr int kWrites = 110;
// The simulated disk fails after a given number of file changes.  This value means that it never
// fails.
constexpr std::uint64_t kNever = ~0ULL;

struct Setup {
  DirectoryModel directories = DirectoryModel::kStrictPosix;
  DirectorySyncs syncs = DirectorySyncs::kAdded;
  // The kind of power loss at the crash.  With nullopt only the process dies, and no data is lost.
  std::optional<PowerLoss> loss = PowerLoss{};
  std::uint64_t seed = 1;
  std::size_t log_padding = 0;
};

// kIntactWithMore means that the write in flight has survived too.
enum class Outcome { kIntact, kIntactWithMore, kLost, kWillNotOpen };

// A machine across its boots, together with the writes that its client has made.
class Machine {
 public:
  explicit Machine(const Setup& setup)
      : setup_(setup),
        files_(setup.directories),
        port_(files_, setup.seed, faults_) {}

  sim::SimFiles& port() { return port_; }

  // Writes until all data is written or the device dies.  Returns false if the database does not
  // open.
  bool live(std::uint64_t changes_until_death) {
    if (changes_until_death != kNever) port_.die_after(changes_until_death, setup_.seed);
    bool opened = false;
    {
      Database database(port_, setup_.syncs, setup_.log_padding);
      opened = database.opened() || port_.dead();
      if (database.opened()) write_all(database);
      port_.die();
    }
    if (setup_.loss) files_.lose_power(*setup_.loss, mix(setup_.seed, crashes_++));
    port_.begin_life();
    return opened;
  }

  // Only opens the database, while the device may die.  Returns true if it opened before that.
  bool recover(std::uint64_t changes_until_death) {
    port_.die_after(changes_until_death, setup_.seed);
    { const Database database(port_, setup_.syncs, setup_.log_padding); }
    const bool survived = !port_.dead();
    port_.die();
    if (setup_.loss) files_.lose_power(*setup_.loss, mix(setup_.seed, crashes_++));
    port_.begin_life();
    return survived;
  }

  // Compares the contents with the acknowledged writes, and checks that the database still works.
  Outcome inspect() {
    bool more = false;
    {
      Database database(port_, setup_.syncs, setup_.log_padding);
      if (!database.opened()) return Outcome::kWillNotOpen;
      const Contents found = contents(database);
      if (found != acknowledged_ && found != attempted_) return Outcome::kLost;
      more = found != acknowledged_;
      EXPECT_TRUE(database.put("after", "crash").ok());
    }
    Database again(port_, setup_.syncs, setup_.log_padding);
    std::string value;
    EXPECT_TRUE(again.opened() && again.get("after", &value).ok() && value == "crash");
    return more ? Outcome::kIntactWithMore : Outcome::kIntact;
  }

 private:
  struct Edit {
    std::string key;
    // Nullopt stands for a deletion.
    std::optional<std::string> value;
  };

  static std::vector<Edit> edits(int write) {
    const auto value = [write](std::size_t size) {
      return std::to_string(write) + std::string(size, static_cast<char>(write));
    };
    std::vector<Edit> result = {
        {.key = "key" + std::to_string(write % 40), .value = value(1'500)},
        {.key = "key" + std::to_string(100 + write % 7), .value = value(300)}};
    if (write % 5 == 0) {
      result.push_back({.key = "key" + std::to_string((write + 20) % 40), .value = std::nullopt});
    }
    return result;
  }

  static void apply(const std::vector<Edit>& write, Contents& contents) {
    for (const Edit& edit : write) {
      if (edit.value) {
        contents[edit.key] = *edit.value;
      } else {
        contents.erase(edit.key);
      }
    }
  }

  void write_all(Database& database) {
    for (int i = 0; i < kWrites; ++i) {
      const std::vector<Edit> write = edits(i);
      leveldb::WriteBatch batch;
      for (const Edit& edit : write) {
        if (edit.value) {
          batch.Put(edit.key, *edit.value);
        } else {
          batch.Delete(edit.key);
        }
      }
      apply(write, attempted_);
      if (!database.write(&batch).ok()) return;
      apply(write, acknowledged_);
    }
  }

  Contents contents(Database& database) {
    const RunningFiles running(port_);
    Contents found;
    leveldb::ReadOptions options;
    options.verify_checksums = true;
    {
      const std::unique_ptr<leveldb::Iterator> at(database.db().NewIterator(options));
      for (at->SeekToFirst(); at->Valid(); at->Next()) {
        found[at->key().ToString()] = at->value().ToString();
      }
      EXPECT_TRUE(at->status().ok()) << at->status().ToString();
    }
    port_.drain();
    return found;
  }

  const Setup setup_;
  sim::DiskFaultCounts faults_;
  sim::FileSystem files_;
  sim::SimFiles port_;
  std::uint64_t crashes_ = 0;
  Contents acknowledged_;
  Contents attempted_;
};

struct Tally {
  int runs = 0;
  int with_more = 0;
  int lost = 0;
  int unopened = 0;
};

void count(Tally& tally, Outcome outcome) {
  ++tally.runs;
  if (outcome == Outcome::kIntactWithMore) ++tally.with_more;
  if (outcome == Outcome::kLost) ++tally.lost;
  if (outcome == Outcome::kWillNotOpen) ++tally.unopened;
}

std::uint64_t changes_of_whole_workload(std::size_t log_padding) {
  Machine machine({.log_padding = log_padding});
  EXPECT_TRUE(machine.live(kNever));
  return machine.port().changes();
}

#ifdef __SANITIZE_ADDRESS__
constexpr std::uint64_t kThinning = 11;  // ASan is 15 times as slow; a sample finds the same bugs.
#else
constexpr std::uint64_t kThinning = 1;
#endif

// Crashes at every `stride`-th operation of the workload.
Tally crash_everywhere(const Setup& setup, std::uint64_t stride = 1) {
  const std::uint64_t changes = changes_of_whole_workload(setup.log_padding);
  EXPECT_GT(changes, 200u);
  Tally tally;
  for (std::uint64_t at = 0; at < changes; at += stride * kThinning) {
    Setup at_setup = setup;
    at_setup.seed = mix(setup.seed, at);
    Machine machine(at_setup);
    EXPECT_TRUE(machine.live(at));
    count(tally, machine.inspect());
  }
  return tally;
}

// Crashes once during the workload, and then up to ten more times while the database opens.
Tally crash_in_recovery(const Setup& setup) {
  Tally tally;
  for (std::uint64_t run = 0; run < 60; ++run) {
    Setup run_setup = setup;
    run_setup.seed = mix(setup.seed, run);
    Machine machine(run_setup);
    EXPECT_TRUE(machine.live(20 + mix(run_setup.seed, 1) % 400));
    for (std::uint64_t life = 0; life < 10; ++life) {
      machine.recover(mix(run_setup.seed, 2 + life) % 30);
    }
    count(tally, machine.inspect());
  }
  return tally;
}

std::string print(const Tally& tally) {
  return std::to_string(tally.runs) + " crashes, " + std::to_string(tally.with_more) +
         " kept the write in flight, " + std::to_string(tally.lost) + " lost, " +
         std::to_string(tally.unopened) + " will not open";
}

const std::vector<UnsyncedData> kDefaultData = {
    UnsyncedData::kLost, UnsyncedData::kPrefix, UnsyncedData::kTorn};
const std::vector<UnsyncedEntries> kAllEntries = {UnsyncedEntries::kLost,
                                                  UnsyncedEntries::kPrefix,
                                                  UnsyncedEntries::kSubset,
                                                  UnsyncedEntries::kKept};

std::vector<PowerLoss> default_losses() {
  std::vector<PowerLoss> losses;
  for (const UnsyncedData data : kDefaultData) {
    for (const UnsyncedEntries entries : kAllEntries) {
      losses.push_back({.data = data, .entries = entries});
    }
  }
  return losses;
}

std::string describe(const PowerLoss& loss) {
  return "data " + std::to_string(static_cast<int>(loss.data)) + ", entries " +
         std::to_string(static_cast<int>(loss.entries));
}

TEST(CrashMatrix, DefaultLossesTakeNothingAcknowledged) {
  int synced_in_flight = 0;
  for (const PowerLoss& loss : default_losses()) {
    const Tally tally = crash_everywhere({.loss = loss});
    EXPECT_EQ(tally.lost + tally.unopened, 0) << describe(loss) << ": " << print(tally);
    if (loss.data == UnsyncedData::kLost) {
      // The write in flight survives only if the crash comes after its sync, while the file SYNCED
      // records the synced length.  That is one crash point for each write.
      EXPECT_LE(tally.with_more, kWrites) << print(tally);
      synced_in_flight = tally.with_more;
    } else {
      EXPECT_GT(tally.with_more, synced_in_flight) << print(tally);
    }
  }
}

TEST(CrashMatrix, AJournaledDiskLosesNothing) {
  for (const PowerLoss& loss : default_losses()) {
    const Tally tally =
        crash_everywhere({.directories = DirectoryModel::kJournaled, .loss = loss}, 3);
    EXPECT_EQ(tally.lost + tally.unopened, 0) << describe(loss) << ": " << print(tally);
  }
}

// A recycled log is renamed and then overwritten, and a sync of such a write commits no name.
TEST(CrashMatrix, AJournaledDiskNeedsTheAddedSyncsToo) {
  const Tally tally = crash_everywhere(
      {.directories = DirectoryModel::kJournaled,
       .syncs = DirectorySyncs::kStock,
       .loss = PowerLoss{.data = UnsyncedData::kLost, .entries = UnsyncedEntries::kLost}});
  EXPECT_GT(tally.lost, 0) << print(tally);
}

TEST(CrashMatrix, AKilledProcessLosesNothing) {
  const Tally tally = crash_everywhere({.syncs = DirectorySyncs::kStock, .loss = std::nullopt});
  EXPECT_EQ(tally.lost + tally.unopened, 0) << print(tally);
}

TEST(CrashMatrix, CrashesWhileOpeningTakeNothingAcknowledged) {
  for (const PowerLoss& loss : default_losses()) {
    const Tally tally = crash_in_recovery({.loss = loss});
    EXPECT_EQ(tally.lost + tally.unopened, 0) << describe(loss) << ": " << print(tally);
  }
}

// A write-ahead log may be padded with zeros beyond its end.  The missing part of an interrupted
// write then reads as zeros, instead of as the end of the file.
TEST(CrashMatrix, PaddedLogsLoseNothing) {
  for (const std::size_t padding : {std::size_t{512}, std::size_t{16'384}}) {
    for (const PowerLoss& loss : default_losses()) {
      const Tally tally = crash_everywhere({.loss = loss, .log_padding = padding}, 3);
      EXPECT_EQ(tally.lost + tally.unopened, 0)
          << padding << ", " << describe(loss) << ": " << print(tally);
    }
    const Tally killed = crash_everywhere({.loss = std::nullopt, .log_padding = padding}, 3);
    EXPECT_EQ(killed.lost + killed.unopened, 0) << print(killed);
  }
}

// Stock LevelDB omits some syncs of its directory.  The simulated disk must turn that into lost
// writes, or the other tests could not show that the added syncs work.
TEST(CrashMatrix, StockLevelDbLosesAcknowledgedWritesInStrictDirectories) {
  const Tally lost = crash_everywhere(
      {.syncs = DirectorySyncs::kStock,
       .loss = PowerLoss{.data = UnsyncedData::kLost, .entries = UnsyncedEntries::kLost}});
  EXPECT_GT(lost.lost, 0) << print(lost);
  const Tally subset = crash_everywhere(
      {.syncs = DirectorySyncs::kStock,
       .loss = PowerLoss{.data = UnsyncedData::kLost, .entries = UnsyncedEntries::kSubset}});
  EXPECT_GT(subset.lost, 0) << print(subset);
  const Tally reopened = crash_in_recovery({.syncs = DirectorySyncs::kStock});
  EXPECT_GT(reopened.lost + reopened.unopened, 0) << print(reopened);
}

// A power loss that drops any sectors of the unsynced write must lose no acknowledged write.
TEST(CrashMatrix, LostSectorsTakeNothingAcknowledged) {
  for (const UnsyncedData data : {UnsyncedData::kSectors, UnsyncedData::kStretched}) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      const PowerLoss loss{.data = data, .entries = UnsyncedEntries::kPrefix};
      const Tally tally = crash_everywhere({.loss = loss, .seed = seed});
      EXPECT_EQ(tally.lost + tally.unopened, 0) << describe(loss) << ": " << print(tally);
    }
  }
}

TEST(CrashMatrix, EqualRunsMakeEqualChanges) {
  const auto digest = [](std::uint64_t seed) {
    Machine machine({.seed = seed});
    machine.live(218);
    machine.recover(9);
    EXPECT_NE(machine.inspect(), Outcome::kLost);
    return std::tuple(machine.port().digest(), machine.port().changes());
  };
  EXPECT_EQ(digest(7), digest(7));
  EXPECT_NE(digest(7), digest(8));
}

}  // namespace
}  // namespace holdfast::scenarios
