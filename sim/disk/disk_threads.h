#pragma once

// Simulates the threads that use LevelDB concurrently in production: one for each of the disk's
// job queues (lanes), and LevelDB's background thread.  Each is a coroutine here.  A thread yields
// at randomly chosen file operations, and whenever it waits for a lock or for background work
// (condition_variable_hook.cc).

#include <array>
#include <cstdint>
#include <functional>
#include <optional>

#include "protocol/env/disk.h"

#include "protocol/fiber/coroutine.h"

namespace holdfast::sim {

class SimFiles;

class DiskThreads {
 public:
  // `per_million` is the share of file operations at which a thread yields.  `stacks` and `files`
  // must outlive this object.
  DiskThreads(StackPool& stacks, SimFiles& files, std::uint32_t per_million);

  // Makes `job` runnable, so that it may be interleaved with the other lanes' jobs.  Requires: the
  // lane has no other job.
  void begin(Lane lane, std::function<void()> job);

  // Discards the lane's job if it has not started.  Returns false if it has already started.
  bool drop(Lane lane);

  // Runs the lane's job to completion, and then LevelDB's background work.  `key` seeds the random
  // thread switches.
  void finish(Lane lane, std::uint64_t key);

  // Runs all started jobs to completion, background work first.  Threads are switched only when one
  // has to wait for another.
  void finish_begun();

  // --- Functions for code that runs on one of the simulated threads.

  bool inside() const { return running_.has_value(); }

  // Call this before each file operation.  It may yield to another thread.
  void pass();

  // Yields until another thread has made progress.  Requires: inside().
  void give_way();

 private:
  struct Thread {
    explicit Thread(StackPool& stacks) : coroutine(stacks) {}

    Coroutine coroutine;
    // The job to run; empty once it has started.
    std::function<void()> job;
    // True while this thread is waiting for another one.
    bool waits = false;
  };

  static constexpr std::size_t kBackground = 2;
  static constexpr std::size_t kFreeing = 3;

  static std::size_t thread_of(Lane lane) {
    return lane == Lane::kFree ? kFreeing : static_cast<std::size_t>(lane);
  }

  // Returns how many threads take turns.  The last thread, which runs the deletions of Lane::kFree,
  // counts only while it has a job.
  std::size_t taking_turns() const { return can_run(kFreeing) ? threads_.size() : kFreeing; }

  bool can_run(std::size_t who) const;
  void run(std::size_t who);
  std::size_t choose(std::size_t first);
  void run_until_ended(std::size_t who);

  SimFiles& files_;
  const std::uint32_t per_million_;
  std::array<Thread, 4> threads_;
  std::optional<std::size_t> running_;
  std::uint64_t key_ = 0;
  std::uint64_t draws_ = 0;
  // The number of consecutive times that all threads were found waiting; used to detect a deadlock.
  std::uint32_t idle_turns_ = 0;
  bool takes_turns_ = true;
};

}  // namespace holdfast::sim
