#pragma once

// A pool of worker processes that play (execute) simulated runs, so that a run that aborts kills
// only its worker.
//
// The workers are forked.  Each takes the index of its next run from shared memory, notes there
// which run it is playing, and sends the result through a pipe.  If a worker dies, the parent
// reports its run as a crash, together with the worker's standard error, and starts a new worker.
//
// The process that creates a pool must have a single thread, and nothing but the pool may read from
// or wait for its child processes.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/time.h"

#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

class Pool {
 public:
  struct Options {
    // The number of runs.  They have the indexes 0 to count - 1.
    std::uint64_t count = 1;
    // The number of worker processes, at least 1.
    unsigned jobs = 1;
    // The timeout for one run.  A run that takes longer is killed and counts as a crash.
    Duration patience = Duration::seconds(900);
    // If true, no workers are forked and the runs are played in the calling process, which suits a
    // debugger.
    bool here = false;
  };

  // The interface through which a run in a worker communicates with the pool.
  class Dispatcher {
   public:
    virtual ~Dispatcher() = default;

    // Returns true if the result is no longer wanted, so that the run should end.
    virtual bool interrupted() const = 0;

    // Reports that the plan (the settings, faults and operations of the run) has been generated.
    // If the worker dies after this call, the crash is attributed to the run and not to the
    // generation of its plan.
    virtual void begins_run() = 0;

    // Reports the property violations found so far, so that they are not lost if the worker dies
    // before it returns its record.
    virtual void found(const std::vector<ViolationRecord>& so_far) = 0;
  };

  // Plays the run with the given index, in a worker.  The pool sets the `index` field of the
  // returned record.
  using Work = std::function<SeedRecord(std::uint64_t index, Dispatcher& dispatcher)>;

  // Describes the death of a worker: the index of its run, and a text that says how it died.
  struct Death {
    std::uint64_t index = 0;
    std::string text;
    // True if the worker had called begins_run(), that is, had finished generating the plan.
    bool in_run = false;
    // The violations that the worker had reported through found().
    std::vector<ViolationRecord> found;
  };

  // Creates the record of a run whose worker died.  Called in the parent process.
  using MakeCrashRecord = std::function<SeedRecord(const Death& death)>;

  Pool(const Options& options, Work work, MakeCrashRecord record_death);
  ~Pool();

  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  // Returns the next record in order of index.  Returns nullopt if no records are left, or if none
  // arrived within `tick`; over() tells these cases apart.  After stop() or interrupt(), some runs
  // have no record.  Their indexes are skipped once no more records can arrive.
  std::optional<SeedRecord> next(Duration tick);

  // Returns true if next() will return no more records.
  bool over() const;

  // Starts no more runs.  Runs in progress finish and are reported.
  void stop();

  // Ends the runs in progress without reporting them.  A worker whose run has not ended after a
  // second is killed.
  void interrupt();

 private:
  struct Shared;
  struct Worker;

  void start(Worker& worker);
  [[noreturn]] void work(Worker& worker);
  void listen(Duration tick);
  void read_from(Worker& worker);
  void take_records(Worker& worker);
  void ended(Worker& worker);
  void kill_the_stuck();
  std::string last_words(const Worker& worker) const;
  std::optional<SeedRecord> pop();
  std::optional<SeedRecord> play_here();

  Options options_;
  Work work_;
  MakeCrashRecord bury_;
  Shared* shared_ = nullptr;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::map<std::uint64_t, SeedRecord> arrived_;
  std::uint64_t next_index_ = 0;
  std::int64_t interrupted_ns_ = 0;
};

// Returns run hooks that pass a run's violations to `dispatcher`, and end the run when `dispatcher`
// is interrupted.
scenarios::RunHooks hooks_of(Pool::Dispatcher& dispatcher);

// Returns true if a debugger is attached to this process.
bool is_debugged();

}  // namespace holdfast::tools
