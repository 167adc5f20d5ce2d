#pragma once

// Implements the Files interface for one simulated machine, on top of its in-memory FileSystem, and
// injects faults into file operations.
//
// No real files or threads are involved.  LevelDB calls schedule() while holding its mutex, so
// schedule() only queues the work, and drain() runs it later.  If a LevelDB call has to wait for
// background work, the work runs during that wait (sim/disk/condition_variable_hook.cc).  This
// needs a RunningFiles object (see below) for this SimFiles.
//
// After die(), all operations fail until begin_life() starts the next boot.  Operations on a file
// that was opened during an earlier boot always fail.

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/files.h"

#include "sim/disk/disk_options.h"
#include "sim/disk/file_system.h"

namespace holdfast::sim {

class DiskThreads;
class Unaccounted;

class SimFiles final : public Files {
 public:
  // `key` seeds the random decisions, and `faults` counts the injected faults.  `files` and
  // `faults` must outlive this object and every file opened through it.
  SimFiles(FileSystem& files, std::uint64_t key, DiskFaultCounts& faults);

  // Uses `key` for all further random decisions.
  void rekey(std::uint64_t key) { key_ = key; }

  // --- Fault injection.  Error settings persist across boots; the effect of die() does not.

  // Sets the failure rate for this kind of operation, in parts per million.
  void set_errors(DiskOperation operation, std::uint32_t per_million);
  // Makes the n-th next operation of this kind fail; n = 1 is the very next one.
  void fail_nth(DiskOperation operation, std::uint64_t n);
  void clear_errors();
  // From now on, files can grow by `bytes` in total, plus the space of files that are removed and
  // closed.
  void set_free_space(std::uint64_t bytes);
  void clear_free_space();

  // Returns the free space, or nullopt if it is unlimited.
  std::optional<std::uint64_t> free_bytes() const {
    return limited_ ? std::optional(free_space()) : std::nullopt;
  }

  void die();
  // Calls die() after `changes` more modifying operations have succeeded.  If the operation that is
  // interrupted is a write, `tear` selects how many of its bytes are written.
  void die_after(std::uint64_t changes, std::uint64_t tear);
  void cancel_death();

  bool dead() const { return dead_; }

  // Starts the next boot.  Requires: all queued background work has been run.
  void begin_life();

  // --- Background work.

  // Runs the oldest queued piece of work.  Returns false if the queue is empty.
  bool run_one();
  void drain();

  bool has_background_work() const { return !background_.empty(); }

  // From now on, file operations may switch between the simulated `threads`.
  void run_on(DiskThreads& threads) { threads_ = &threads; }

  // Called when LevelDB waits for a lock or for background work.  Both functions let another
  // simulated thread run; wait_for_work() may run queued work instead.  They return false if there
  // is nothing to run.
  bool wait_for_lock();
  bool wait_for_work();

  // --- Statistics.

  // Returns the number of successful modifying operations across all boots.  die_after() counts the
  // same operations.
  std::uint64_t changes() const { return changes_; }

  // Unlike FileSystem::used_bytes(), this includes removed files that are still open.
  std::uint64_t used_bytes() const;

  // Returns a hash of all changes, including file names and written bytes.
  std::uint64_t digest() const { return digest_; }

  // Stops updating digest(), so that a benchmark can measure what the hashing costs
  // (sim/unaccounted_bench.h).
  void stop_recording(const Unaccounted&) { accounts_ = false; }

  // --- For the model of Linux (tools/testing/posix), which needs more than the Files interface.

  FileSystem& file_system() { return files_; }

  // Returns false if no fault is enabled.
  bool may_fail() const { return armed_; }

  int link(const std::string& from, const std::string& to);
  // Makes the file longer, by zeros that take space but no memory.
  int extend(File& file, std::uint64_t bytes);
  // Takes the space for the file's first `bytes` bytes, and leaves its size alone.
  int reserve(File& file, std::uint64_t bytes);
  int sync_everything();

  // --- The Files interface.
  int open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) override;
  int lock(const std::string& path, std::unique_ptr<HeldLock>* held) override;
  bool exists(const std::string& path) override;
  int size(const std::string& path, std::uint64_t* bytes) override;
  int remove(const std::string& path) override;
  int rename(const std::string& from, const std::string& to) override;
  int make_directory(const std::string& path) override;
  int remove_directory(const std::string& path) override;
  int list(const std::string& path, std::vector<std::string>* names) override;
  int sync_directory(const std::string& path) override;
  void schedule(void (*work)(void*), void* argument) override;

  // Does nothing, because background work runs whenever a caller waits for it.
  void pause(Duration) override {}

 private:
  class Handle;
  class Lock;

  enum class Effect : std::uint8_t { kReads, kChanges };
  enum class Verdict : std::uint8_t { kGo, kDead, kCut, kFails };

  struct ErrorRule {
    std::uint32_t per_million = 0;
    std::uint64_t nth = 0;    // Counts down to the operation that fails; 0 means that none is set.
    std::uint64_t calls = 0;  // Counts operations of this kind while any fault was enabled.
  };

  struct Work {
    void (*function)(void*);
    void* argument;
  };

  // Returns true if no fault can affect a file that was opened during boot number `life`.
  bool plain(std::uint64_t life) const { return life == life_ && !armed_; }

  // Called before each operation, to give other simulated threads a chance to run.
  void pass();
  // Calls pass(), and then admit(), which decides whether a fault affects the operation.
  Verdict begin(DiskOperation operation, Effect effect, std::uint64_t life);
  Verdict admit(DiskOperation operation, Effect effect, std::uint64_t life);
  Verdict judge(DiskOperation operation, Effect effect);
  bool error_strikes(DiskOperation operation);
  void rearm();

  // Records a successful change, and adds `what` and the result of `detail()` to the digest.
  template <typename Detail>
  void changed(std::uint64_t what, Detail detail);
  // Finishes a directory operation: records the change if it succeeded, and returns 0 or an errno
  // value.
  int finish(FileError error, std::uint64_t what, const std::string& path);
  // Runs the directory operation `change`, unless an injected fault prevents it.
  template <typename Change>
  int change_names(std::uint64_t what, const std::string& path, Change change);
  int write_guarded(File& file, std::uint64_t life, std::uint64_t at, std::string_view bytes);
  // Returns a pointer to the same file, which counts as open while a copy of that pointer lives.
  std::shared_ptr<File> keep_open(std::shared_ptr<File> file);
  std::uint64_t free_space() const;
  // Returns 0 if the file may take `bytes` bytes of the disk, and otherwise an errno value.
  int admit_growth(const File& file, std::uint64_t bytes);
  void write(File& file, std::uint64_t at, std::string_view bytes);
  void write_part(File& file, std::uint64_t at, std::string_view bytes, std::uint64_t choice);

  FileSystem& files_;
  DiskThreads* threads_ = nullptr;
  std::uint64_t key_;
  DiskFaultCounts& faults_;

  std::uint64_t life_ = 1;
  // True if any fault is enabled, so that operations must be checked by admit().
  bool armed_ = false;
  bool dead_ = false;
  bool dying_ = false;
  bool limited_ = false;
  std::uint64_t changes_left_ = 0;
  std::uint64_t tear_ = 0;
  std::uint64_t capacity_bytes_ = 0;
  std::array<ErrorRule, kDiskOperationCount> errors_;

  std::deque<Work> background_;
  std::set<std::string> locks_;
  std::vector<std::weak_ptr<File>> open_files_;
  std::uint64_t changes_ = 0;
  std::uint64_t digest_ = 0;
  bool accounts_ = true;
};

// While this object exists, a LevelDB call on the current thread that waits for background work
// runs the work queued in `files`.
class RunningFiles {
 public:
  explicit RunningFiles(SimFiles& files);
  ~RunningFiles();

  RunningFiles(const RunningFiles&) = delete;
  RunningFiles& operator=(const RunningFiles&) = delete;

 private:
  SimFiles* const before_;
};

}  // namespace holdfast::sim
