#include "real/ports/storage_threads.h"

#include <utility>

#include "real/ports/worker.h"

namespace holdfast::real {

StorageThreads::StorageThreads(EventLoop& loop,
                               std::function<void(const Done&)> run_done,
                               Watch watch)
    : loop_(loop),
      run_done_(std::move(run_done)),
      watch_(std::move(watch)),
      owner_(std::make_shared<Owner>(Owner{this})) {
  workers_[static_cast<std::size_t>(Lane::kCommit)] = std::make_unique<Worker>("hf-commit");
  workers_[static_cast<std::size_t>(Lane::kBulk)] = std::make_unique<Worker>("hf-bulk");
  workers_[static_cast<std::size_t>(Lane::kFree)] = std::make_unique<Worker>("hf-free");
}

StorageThreads::~StorageThreads() {
  stop();
}

void StorageThreads::submit(Lane lane, Job job, Done done) {
  Worker* worker = workers_[static_cast<std::size_t>(lane)].get();
  if (worker == nullptr) return;
  ++pending_;
  // The task below carries `owner`, a shared handle to this object, through the worker's thread.
  // It needs no lock, because only the callback on the event loop's thread dereferences it.
  Times times{.lane = lane, .submitted = monotonic_now(), .began = {}, .ended = {}};
  submitted_[static_cast<std::size_t>(lane)].push_back(times.submitted);
  worker->add(
      [this, owner = owner_, times, job = std::move(job), done = std::move(done)]() mutable {
        times.began = monotonic_now();
        job();
        times.ended = monotonic_now();
        // The job is destroyed on the worker's thread, because its captures may be expensive to
        // free.
        job = nullptr;
        loop_.post([owner, times, done = std::move(done)] {
          if (owner->threads != nullptr) owner->threads->finished(times, done);
        });
      });
}

void StorageThreads::finished(const Times& times, const Done& done) {
  --pending_;
  submitted_[static_cast<std::size_t>(times.lane)].pop_front();
  if (watch_) watch_(times.lane, times.began - times.submitted, times.ended - times.began);
  run_done_(done);
}

Duration StorageThreads::waiting(Lane lane) const {
  const auto& submitted = submitted_[static_cast<std::size_t>(lane)];
  return submitted.empty() ? Duration() : monotonic_now() - submitted.front();
}

void StorageThreads::stop() {
  owner_->threads = nullptr;
  for (auto& worker : workers_)
    worker.reset();
}

}  // namespace holdfast::real
