#include "sim/disk/disk_threads.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "sim/disk/sim_files.h"

namespace holdfast::sim {
namespace {

// If the simulated threads get this many turns in a row without any making progress, they are
// deadlocked.  A thread that can continue does so within a few turns.
constexpr std::uint32_t kIdleTurnsMax = 1000;

}  // namespace

DiskThreads::DiskThreads(StackPool& stacks, SimFiles& files, std::uint32_t per_million)
    : files_(files),
      per_million_(per_million),
      threads_{Thread(stacks), Thread(stacks), Thread(stacks), Thread(stacks)} {}

void DiskThreads::begin(Lane lane, std::function<void()> job) {
  const auto who = thread_of(lane);
  HOLDFAST_REQUIRE(!can_run(who));
  threads_[who].job = std::move(job);
}

bool DiskThreads::drop(Lane lane) {
  return std::exchange(threads_[thread_of(lane)].job, nullptr) != nullptr;
}

void DiskThreads::finish(Lane lane, std::uint64_t key) {
  key_ = key;
  draws_ = 0;
  takes_turns_ = true;
  run_until_ended(thread_of(lane));
  run_until_ended(kBackground);
}

void DiskThreads::finish_begun() {
  takes_turns_ = false;
  for (Thread& thread : threads_)
    HOLDFAST_REQUIRE(thread.job == nullptr);
  for (const std::size_t who : {kBackground, std::size_t{0}, std::size_t{1}, kFreeing, kBackground})
    run_until_ended(who);
}

bool DiskThreads::can_run(std::size_t who) const {
  const Thread& thread = threads_[who];
  return thread.coroutine.alive() || thread.job != nullptr ||
         (who == kBackground && files_.has_background_work());
}

void DiskThreads::run(std::size_t who) {
  Thread& thread = threads_[who];
  if (!thread.coroutine.alive()) {
    if (who == kBackground) {
      thread.job = [this] {
        while (files_.run_one()) {
        }
      };
    }
    thread.coroutine.start(std::exchange(thread.job, nullptr));
  }
  thread.waits = false;
  running_ = who;
  thread.coroutine.resume();
  running_.reset();
  if (thread.waits) return;
  // The thread has made progress, which may be what the other threads were waiting for.
  idle_turns_ = 0;
  for (Thread& other : threads_)
    other.waits = false;
}

// Returns the first thread that can continue, starting the search at the index `first`.
std::size_t DiskThreads::choose(std::size_t first) {
  for (std::size_t i = 0; i < taking_turns(); ++i) {
    const std::size_t who = (first + i) % taking_turns();
    if (can_run(who) && !threads_[who].waits) return who;
  }
  HOLDFAST_CHECK(++idle_turns_ < kIdleTurnsMax,
                 "deadlock: each of the threads inside LevelDB waits for another");
  for (Thread& thread : threads_)
    thread.waits = false;
  return choose(first);
}

void DiskThreads::run_until_ended(std::size_t who) {
  while (can_run(who)) {
    const std::uint64_t turn = takes_turns_ ? mix(key_, ++draws_) % taking_turns() : 0;
    run(choose((who + turn) % taking_turns()));
  }
}

void DiskThreads::pass() {
  if (!inside() || !takes_turns_ || mix(key_, ++draws_) % 1'000'000 >= per_million_) return;
  threads_[*running_].coroutine.pause();
}

void DiskThreads::give_way() {
  Thread& thread = threads_[*running_];
  thread.waits = true;
  thread.coroutine.pause();
}

}  // namespace holdfast::sim
