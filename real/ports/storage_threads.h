#pragma once

// The production implementation of the Disk interface, which runs disk jobs in the background.

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

#include "protocol/env/disk.h"

#include "real/ports/event_loop.h"

namespace holdfast::real {

class Worker;

// Runs each lane (queue of disk jobs) on its own thread, so that bulk work, such as reads and
// deletions, never blocks a synced write.
class StorageThreads final : public Disk {
 public:
  // Called on the loop's thread for each completed job, with how long it waited in its queue and
  // how long it ran.
  using Watch = std::function<void(Lane lane, Duration waited, Duration ran)>;

  // When a job has completed, `watch` is called if it is set, and then `run_done` is called with
  // the job's `done` callback.  Both run on the loop's thread, in the order in which the jobs of
  // that lane completed.  `loop` must outlive this object.
  StorageThreads(EventLoop& loop, std::function<void(const Done&)> run_done, Watch watch = nullptr);

  // Calls stop().
  ~StorageThreads() override;

  void submit(Lane lane, Job job, Done done) override;

  Lane freeing_lane() const override { return Lane::kFree; }

  // Waits for the running jobs, and drops the queued jobs and all that are submitted later.  No
  // `done` callback runs afterwards.  Idempotent.
  void stop();

  // Returns the number of jobs whose `done` callback has not run yet.
  std::size_t pending() const { return pending_; }

  // Returns the time since the oldest pending job of `lane` was submitted, or 0 if there is none.
  Duration waiting(Lane lane) const;

 private:
  // Shared with the completions that are posted to the loop.  stop() sets `threads` to null, so
  // that those completions do nothing.
  struct Owner {
    StorageThreads* threads;
  };

  struct Times {
    Lane lane;
    Instant submitted;
    Instant began;
    Instant ended;
  };

  void finished(const Times& times, const Done& done);

  EventLoop& loop_;
  std::function<void(const Done&)> run_done_;
  Watch watch_;
  std::size_t pending_ = 0;
  // When the pending jobs of each lane were submitted.
  std::array<std::deque<Instant>, 3> submitted_;
  std::shared_ptr<Owner> owner_;
  std::array<std::unique_ptr<Worker>, 3> workers_;
};

}  // namespace holdfast::real
