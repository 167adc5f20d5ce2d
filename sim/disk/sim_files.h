#pragma once

// The file port of one simulated machine, over its FileSystem.
//
// Nothing here knows real files or threads.  schedule() only queues, and drain() runs what was
// queued, because LevelDB calls it with its mutex held.  A LevelDB call that has to wait for
// background work runs it meanwhile, if RunningFiles says whose
// (sim/disk/condition_variable_hook.cc).
//
// Files opened in one life of the machine are useless in the next: every operation fails.
// Everything fails as well from die() on, until begin_life().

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
  // `key` decides what is up to chance; `faults` counts what was done to callers.  Both references
  // must outlive this and every file opened through it.
  SimFiles(FileSystem& files, std::uint64_t key, DiskFaultCounts& faults);

  // From now on draws are those of another key.
  void rekey(std::uint64_t key) { key_ = key; }

  // --- Faults.  Errors stay set over lives; die() does not.

  // This share of such calls fails from now on.
  void set_errors(DiskOperation operation, std::uint32_t per_million);
  // The n-th such call from now fails, 1 being the next.
  void fail_nth(DiskOperation operation, std::uint64_t n);
  void clear_errors();
  // From now on files can grow by `bytes`, plus the size of removed files.
  void set_free_space(std::uint64_t bytes);
  void clear_free_space();

  // None: there is no limit.
  std::optional<std::uint64_t> free_bytes() const {
    return limited_ ? std::optional(free_space()) : std::nullopt;
  }

  void die();
  // Die once `changes` more changing operations succeeded.  Of the one that then comes, if it
  // writes, `tear` chooses how much is written.
  void die_after(std::uint64_t changes, std::uint64_t tear);
  void cancel_death();

  bool dead() const { return dead_; }

  // Background work of the life before must have been drained.
  void begin_life();

  // --- Background work.

  // Runs one piece, oldest first; false if none is queued.
  bool run_one();
  void drain();

  bool has_background_work() const { return !background_.empty(); }

  // From now on `threads` take turns at operations.
  void run_on(DiskThreads& threads) { threads_ = &threads; }

  // For LevelDB's waits for a lock and for background work: lets others run.  False: there are
  // none.
  bool wait_for_lock();
  bool wait_for_work();

  // --- What happened.

  // Changing operations that succeeded, over all lives: what die_after() counts.
  std::uint64_t changes() const { return changes_; }

  // A hash over every change made, with names and bytes.
  std::uint64_t digest() const { return digest_; }

  // From now on it stays as it is (World::keep_no_account).
  void keep_no_account(const Unaccounted&) { accounts_ = false; }

  // --- The port.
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

  // Background work runs when somebody waits for it.
  void pause(Duration) override {}

 private:
  class Handle;
  class Lock;

  enum class Effect : std::uint8_t { kReads, kChanges };
  enum class Verdict : std::uint8_t { kGo, kDead, kCut, kFails };

  struct ErrorRule {
    std::uint32_t per_million = 0;
    std::uint64_t nth = 0;    // counts down; 0: none
    std::uint64_t calls = 0;  // while any fault was armed
  };

  struct Work {
    void (*function)(void*);
    void* argument;
  };

  // No fault can affect a file that was opened in life `life`.
  bool plain(std::uint64_t life) const { return life == life_ && !armed_; }

  // Before each operation; other threads may run first.
  void pass();
  // pass(), and admit().
  Verdict begin(DiskOperation operation, Effect effect, std::uint64_t life);
  Verdict admit(DiskOperation operation, Effect effect, std::uint64_t life);
  Verdict judge(DiskOperation operation, Effect effect);
  bool error_strikes(DiskOperation operation);
  void rearm();

  // A change succeeded; `what` and what `detail()` returns go into the digest.
  template <typename Detail>
  void changed(std::uint64_t what, Detail detail);
  // Ends an operation on names: counts the change or tells the error.
  int finish(FileError error, std::uint64_t what, const std::string& path);
  // Does `change` unless a fault prevents it.
  template <typename Change>
  int change_names(std::uint64_t what, const std::string& path, Change change);
  int write_guarded(File& file, std::uint64_t life, std::uint64_t at, std::string_view bytes);
  std::uint64_t free_space() const;
  void write(File& file, std::uint64_t at, std::string_view bytes);
  void write_part(File& file, std::uint64_t at, std::string_view bytes, std::uint64_t choice);

  FileSystem& files_;
  DiskThreads* threads_ = nullptr;
  std::uint64_t key_;
  DiskFaultCounts& faults_;

  std::uint64_t life_ = 1;
  // Any fault is set or possible: operations must ask admit().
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
  std::uint64_t changes_ = 0;
  std::uint64_t digest_ = 0;
  bool accounts_ = true;
};

// While it lives, LevelDB calls of this thread that wait for background work run that of `files`.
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
