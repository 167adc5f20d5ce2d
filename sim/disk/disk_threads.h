#pragma once

// The threads that production has inside a database at the same time: one for each lane of the
// disk, and LevelDB's own for background work.  Here each is a coroutine.  It lets another one run
// at some of its file operations, and whenever it waits for a lock or for background work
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
  // A thread lets others run at this share of its file operations.  All arguments must outlive this
  // object.
  DiskThreads(StackPool& stacks, SimFiles& files, std::uint32_t per_million);

  // From now on `job` may run while another lane's does.  Requires: the lane has no other job.
  void begin(Lane lane, std::function<void()> job);

  // Discards the lane's job if it has not run yet.  False: it has.
  bool drop(Lane lane);

  // Runs the lane's job to its end, then the background work.  `key` decides the order of turns.
  void finish(Lane lane, std::uint64_t key);

  // Runs everything that has begun to its end, background work first.  Threads change only where
  // one waits for another.
  void finish_begun();

  // --- For code that runs on one of the threads.

  bool inside() const { return running_.has_value(); }

  // Call it before a file operation.
  void pass();

  // Lets others run until one of them has made progress.  Requires: inside().
  void give_way();

 private:
  struct Thread {
    explicit Thread(StackPool& stacks) : coroutine(stacks) {}

    Coroutine coroutine;
    // Until it runs.
    std::function<void()> job;
    // For another thread.
    bool waits = false;
  };

  static constexpr std::size_t kBackground = 2;

  bool can_run(std::size_t who) const;
  void run(std::size_t who);
  std::size_t choose(std::size_t first);
  void run_until_ended(std::size_t who);

  SimFiles& files_;
  const std::uint32_t per_million_;
  std::array<Thread, 3> threads_;
  std::optional<std::size_t> running_;
  std::uint64_t key_ = 0;
  std::uint64_t draws_ = 0;
  // How often in a row all threads were found waiting.
  std::uint32_t idle_turns_ = 0;
  bool takes_turns_ = true;
};

}  // namespace holdfast::sim
