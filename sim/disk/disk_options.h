#pragma once

// The settings and fault types of a simulated disk, from which the simulator chooses for each run.
//
// A power loss never destroys synced data (scenarios/disk/crash_matrix_test.cc).  Runs with
// Profile::kBeyond (sim/plan/options.h) exceed what the protocol promises to survive: they also
// flip bits, and replace a disk's files with older copies.
//
// A disk runs jobs, which are functions that perform file operations.  The jobs wait in three
// independent queues called lanes: `commit` for the writes of records, `bulk` for reads, and
// Lane::kFree for deletions and compaction.  The third lane uses the settings of `bulk`.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/env/disk.h"
#include "protocol/env/time.h"

namespace holdfast::sim {

// The size of a sector.  A device writes each sector either completely or not at all.
inline constexpr std::size_t kSectorBytes = 512;

// Says when changes to a directory (create, rename, remove) become durable.
enum class DirectoryModel : std::uint8_t {
  // Changes are durable once that directory is synced.  Any subset of unsynced changes may survive.
  kStrictPosix,
  // As on ext4: changes become durable in the order in which they were made.  A sync commits them
  // up to the last change of the synced file or directory (see FileSystem::sync()).  Such a disk
  // also never cuts a write within a sector.
  kJournaled,
};

// Says what a power loss does to the bytes written since a file's last sync.  The random details
// are chosen separately for each file.
enum class UnsyncedData : std::uint8_t {
  kLost,    // All unsynced bytes are lost.
  kPrefix,  // A prefix survives, ending at any byte.  DirectoryModel::kJournaled makes it kTorn.
  kTorn,    // A prefix survives, ending at a sector boundary or at the end of a write.
  // Each sector, and the size, is as it was at some moment since the last sync.  A sector that did
  // not exist at its moment reads as zeros.
  kSectors,
  // The file keeps its new length, but only a prefix of the sectors survives; the rest reads as
  // zeros.
  kStretched,
};

// Says what a power loss does to directory changes made after the directory's last sync.
enum class UnsyncedEntries : std::uint8_t {
  kLost,    // No change survives.
  kPrefix,  // The earliest changes survive, up to a random point.
  kSubset,  // Any subset survives.  With DirectoryModel::kJournaled this acts like kPrefix.
  kKept,    // All changes survive.
};

struct PowerLoss {
  UnsyncedData data = UnsyncedData::kLost;
  UnsyncedEntries entries = UnsyncedEntries::kLost;
};

// Says what happens to the job in progress on a lane when the machine crashes.
struct JobFate {
  enum class Kind : std::uint8_t {
    kDropped,    // No part of the job reached the device.
    kCut,        // The job was interrupted after `operation` file operations.
    kCompleted,  // The whole job reached the device, but its completion was never reported.
  };

  Kind kind = Kind::kDropped;
  // For kCut: the number of modifying file operations that still succeed, including those of
  // LevelDB's background work.  A job with fewer operations completes.
  std::uint64_t operation = 0;
  // For kCut: if the interrupted operation is an append, this value selects how many of its bytes
  // are written.
  std::uint64_t tear = 0;
};

// Describes the effects of a crash on the disk.
struct CrashChoice {
  JobFate commit;
  JobFate bulk;
  // The lane whose job in progress reaches the device first.  If that job is interrupted (kCut),
  // the device has stopped, so the other lane's job is dropped.
  Lane first = Lane::kCommit;
  // The effects of the power loss.  Nullopt means that only the process died: the machine keeps all
  // written data, although it remains unsynced.
  std::optional<PowerLoss> power = PowerLoss{};
};

// The kinds of file operations that can be made to fail.
enum class DiskOperation : std::uint8_t {
  kOpen,    // Opening a file for reading or writing.
  kRead,    // Reading from a file.
  kAppend,  // Writing to a file.  A failed write may have written some of its bytes.
  // Syncing a file.  After a failure, unsynced data may be lost even if a later sync succeeds.
  kSync,
  kDirectory,  // Creating, renaming or removing an entry, or listing or syncing a directory.
};
inline constexpr std::size_t kDiskOperationCount = 5;

// All kinds of disk faults, for counters and reports.
enum class DiskFault : std::uint8_t {
  kOpenError,
  kReadError,
  kAppendError,
  kSyncError,
  kDirectoryError,
  kFull,
  kJobDropped,
  kJobCut,
  kJobUnanswered,
  kProcessKilled,
  kDataLost,
  kDataPrefix,
  kDataTorn,
  kDataSectors,
  kDataStretched,
  kEntriesLost,
  kSlow,
  kStall,
  kTailLatency,
  kWipe,
  kBitFlip,
  kStaleCopy,
};
inline constexpr std::size_t kDiskFaultCount = 22;

// Returns the fault's name for reports, such as "append error".
std::string_view name_of(DiskFault fault);
DiskFault error_fault(DiskOperation operation);

// Counts how often each kind of fault happened to one disk.  The kinds whose names begin with
// kData, and kEntriesLost, count only power losses that actually destroyed something.
class DiskFaultCounts {
 public:
  void add(DiskFault fault) { ++counts_[static_cast<std::size_t>(fault)]; }

  std::uint64_t of(DiskFault fault) const { return counts_[static_cast<std::size_t>(fault)]; }

 private:
  std::array<std::uint64_t, kDiskFaultCount> counts_{};
};

// The latency of a job on one lane: `base` plus a uniformly random time in [0, spread).  A share
// `tail_per_million` of the jobs is slow: their latency is doubled, and each further doubling has
// probability 1/2.
struct LaneLatency {
  Duration base = Duration::microseconds(150);
  Duration spread = Duration::microseconds(150);
  std::uint32_t tail_per_million = 2'000;
  // The maximum number of doublings.
  std::uint32_t tail_doublings_max = 8;
};

struct DiskOptions {
  DirectoryModel directories = DirectoryModel::kStrictPosix;
  LaneLatency commit;
  LaneLatency bulk{.base = Duration::microseconds(300), .spread = Duration::milliseconds(1)};
  // The failure rate of each kind of operation, in parts per million, indexed by DiskOperation.
  std::array<std::uint32_t, kDiskOperationCount> errors_per_million{};
  // How many zero bytes are written at a time after the end of a LevelDB write-ahead log, to
  // preallocate space (storage/files/file_env.h); 0 turns this off.
  std::uint32_t log_padding = 0;
  // The share of file operations, in parts per million, at which the disk may switch to another job
  // in progress (disk_threads.h).  With 0, each job runs without interruption.
  std::uint32_t turns_per_million = 0;
};

// One byte of a file.
struct DamageSite {
  std::string path;
  std::uint64_t at = 0;
  // If true, every kind of damage only flips a bit here.
  bool only_flips = false;
};

}  // namespace holdfast::sim
