#pragma once

// The disk of one simulated machine.  The node uses it through the Disk interface; the simulator
// (the "world") uses the other functions to complete jobs and inject faults.
//
// A job is a function that performs file operations.  It runs at its completion time, not when it
// is submitted, so that a crash in between can still drop it or interrupt it at any file operation.
// Each of the job queues (lanes) has one job in progress, whose random latency is chosen when
// it begins.  LevelDB's background work runs at the end of the job that caused it, and takes no
// extra time.  The LevelDB calls of the lanes' jobs may be interleaved (disk_threads.h).
//
// For each job, submit() asks for a wakeup with DiskHost::disk_wakeup().  At that time the host
// calls complete(), which runs the job and then its `done` callback.  For a crash, the simulator
// calls crash(), destroys the process, calls boot(), and then starts the next process.

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/env/disk.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "sim/disk/disk_options.h"
#include "sim/disk/disk_threads.h"
#include "sim/disk/file_system.h"
#include "sim/disk/sim_files.h"

namespace holdfast::sim {

// The interface through which a disk schedules the completion of its jobs.
class DiskHost {
 public:
  virtual ~DiskHost() = default;

  // Asks the host to call SimDisk::complete(ticket) after the delay `after`, as an event of the
  // node's process.  Wakeups requested before a crash may be delivered or dropped.
  virtual void disk_wakeup(NodeId node, std::uint64_t ticket, Duration after) = 0;
};

class SimDisk final : public Disk {
 public:
  // Creates an empty disk that is ready for use.  `host` and `stacks` must outlive the disk.
  SimDisk(NodeId node,
          std::uint64_t seed,
          const DiskOptions& options,
          DiskHost& host,
          StackPool& stacks);

  // Uses `seed` for all further random decisions.
  void rekey(std::uint64_t seed);

  // Returns this machine's files, for the node's store.  The object stays the same across reboots.
  SimFiles& files() { return port_; }

  // Returns how many zero bytes are preallocated at a time at the end of LevelDB's write-ahead
  // logs.
  std::size_t log_padding() const { return options_.log_padding; }

  // Queues a job.  Between crash() and the next boot, jobs are ignored.
  void submit(Lane lane, Job job, Done done) override;

  Lane freeing_lane() const override { return Lane::kFree; }

  // Completes the job that belongs to `ticket`: runs the job and its background work, and then
  // calls its `done` callback.  Does nothing if a crash has dropped the job.
  void complete(std::uint64_t ticket);

  // --- Crashing and booting.

  // Stops the device.  Call this before the process is destroyed.  The jobs in progress run as far
  // as `choice` specifies; all other jobs are dropped, and their `done` is never called.
  // Afterwards all file operations fail, without being counted as faults, while the process is torn
  // down.
  void crash(const CrashChoice& choice);

  // Restarts the device after the previous process was destroyed, and decides which unsynced data
  // survived.  Nothing is lost unless crash() was called before.  Requires: no job is left, either
  // because of crash() or because all jobs have completed.
  void boot();

  // After crash(), discards at once what boot() would discard, so that the files can be examined.
  void show_power_loss();

  // Like boot(), with the same requirement, but also removes all files.
  void wipe();

  // --- Fault injection.  Each fault lasts until it is cleared.

  void set_errors(DiskOperation operation, std::uint32_t per_million);

  // Makes the n-th next operation of this kind fail; n = 1 is the very next one.
  void fail_nth(DiskOperation operation, std::uint64_t n) { port_.fail_nth(operation, n); }

  // Resets the error rates to those in DiskOptions.
  void clear_errors();

  // Makes the disk full after `free_bytes` more bytes.
  void set_full(std::uint64_t free_bytes) { port_.set_free_space(free_bytes); }

  void clear_full() { port_.clear_free_space(); }

  // Stalls the disk: no job completes until clear_stalled().
  void set_stalled();
  void clear_stalled();
  // Multiplies the latency of jobs that begin from now on by `factor`; 1 restores the normal speed.
  // Requires: factor >= 1.
  void set_slow(std::int64_t factor);

  // --- Faults that the protocol does not promise to survive.

  // Flips one bit in a file whose path contains `pattern`.  Returns that file's path, or nullopt if
  // those files contain no bytes.
  std::optional<std::string> flip_bit(std::string_view pattern, std::uint64_t choice);

  // Gives direct access to the files.  Changes made this way suffer no injected faults, and do not
  // affect digest().
  FileSystem& file_system() { return files_; }

  FileSystemImage snapshot() const { return files_.snapshot(); }

  // Like boot(), with the same requirement, but also replaces all files with the older copy
  // `image`.
  void restore_snapshot(const FileSystemImage& image);

  // --- State and statistics.

  bool alive() const { return !port_.dead(); }

  // Returns true if no job is queued or in progress.
  bool idle() const;

  // Returns true if a job in progress takes longer than usual, by a fault or by chance.
  bool is_delayed() const;

  const DiskFaultCounts& faults() const { return faults_; }

  // Returns a hash of all changes to files, across all boots.  Identical runs have equal digests.
  std::uint64_t digest() const { return port_.digest(); }

  // Stops updating digest(), so that a benchmark can measure what the hashing costs
  // (sim/unaccounted_bench.h).
  void stop_recording(const Unaccounted& key) { port_.stop_recording(key); }

  // Returns the number of successful modifying file operations, across all boots.
  std::uint64_t file_changes() const { return port_.changes(); }

  std::uint64_t used_bytes() const { return port_.used_bytes(); }

 private:
  struct Pending {
    Job job;
    Done done;
  };

  // The jobs of one lane.  The front job is in progress, and `ticket` identifies its wakeup.
  struct Queue {
    std::deque<Pending> jobs;
    std::uint64_t ticket = 0;
    std::uint64_t begun = 0;
    // True if the front job became due during a stall, and is waiting for the stall to end.
    bool held = false;
    bool is_delayed = false;
  };

  Queue& queue(Lane lane) { return queues_[static_cast<std::size_t>(lane)]; }

  const LaneLatency& latency_of(Lane lane) const {
    return lane == Lane::kCommit ? options_.commit : options_.bulk;
  }

  void begin_front(Lane lane);
  Duration draw_latency(Lane lane, std::uint64_t job);
  void finish_front(Lane lane);

  bool takes_turns() const { return options_.turns_per_million > 0; }

  void run_front(Lane lane);
  void run_at_crash(Lane lane, const JobFate& fate);
  void lose_power(const PowerLoss& loss);
  void begin_life();

  const NodeId node_;
  std::uint64_t key_;
  const DiskOptions options_;
  DiskHost& host_;
  DiskFaultCounts faults_;
  FileSystem files_;
  SimFiles port_;
  // Unused if DiskOptions::turns_per_million is 0.
  DiskThreads threads_;

  std::array<Queue, 3> queues_;
  std::uint64_t next_ticket_ = 1;
  std::int64_t slow_factor_ = 1;
  bool stalled_ = false;
  std::uint64_t crash_number_ = 0;
  // The power loss of the last crash, or nullopt if only the process died.
  std::optional<PowerLoss> power_loss_;
};

}  // namespace holdfast::sim
