#include "protocol/replica/record_eraser.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/model/points.h"

namespace holdfast {

RecordEraser::RecordEraser(Wiring wiring) : wiring_(std::move(wiring)), wake_(wiring_.scheduler) {}

void RecordEraser::start(std::optional<Position> first) {
  // After a start the eraser runs once if the log has ever been truncated, even if the truncated
  // records are gone, because the store may not have freed their space before the restart.
  bound_ = garbage_bound(wiring_.image.begin());
  has_garbage_ = is_pending_ = bound_ > Position{};
  if (first && *first < bound_) wiring_.ports.tracer.reach(Point::kEraseResumed);
  wiring_.scheduler.spawn([this] { run(); });
}

void RecordEraser::erase_below(const Begin& begin) {
  bound_ = std::max(bound_, garbage_bound(begin));
  has_garbage_ = is_pending_ = true;
  wake_.notify_all();
}

void RecordEraser::on_written(const WriteBatch& batch) {
  // This is roughly the overhead of one entry on the disk.
  constexpr std::size_t kRecordBytes = 32;
  if (!has_garbage_ || wiring_.options.free_bytes == 0) return;
  for (const RecordRun& run : batch.actions) {
    const Action& record = run.first;
    // `growth_` sums the bytes that were added to the disk.  A learned record is skipped if it was
    // already counted as a vote, because its value is not stored again.
    if (!record.value || (record.learned && votes_.contains(record.position))) continue;
    if (!record.learned) votes_.add(record.position, run.last());
    growth_ += run.size() + run.count() * kRecordBytes;
  }
  if (due_ && growth_ >= wiring_.options.free_bytes) wake_.notify_all();
}

void RecordEraser::set_short_of_space(bool is_short) {
  is_short_of_space_ = is_short;
  if (due_) wake_.notify_all();
}

void RecordEraser::await_work() {
  while (!is_pending_) {
    wiring_.scheduler.rest("nothing to erase");
    wake_.wait();
  }
  if (!due_) return;
  maybe(wake_.await_until(
      *due_, [this] { return is_short_of_space_ || growth_ >= wiring_.options.free_bytes; }));
  due_.reset();
}

void RecordEraser::run() {
  struct Job {
    StoreResult<bool> is_complete;
    bool done = false;
  };

  const std::size_t bytes_max = 2 * wiring_.options.free_bytes;
  while (true) {
    await_work();
    is_pending_ = false;
    HOLDFAST_CHECK(
        bound_ <= wiring_.image.begin().position, bound_, wiring_.image.begin().position);
    auto job = std::make_shared<Job>();
    job_ = job;
    const std::size_t growth_before = growth_;
    wiring_.ports.disk.submit(
        bytes_max == 0 ? Lane::kBulk : wiring_.ports.disk.freeing_lane(),
        [job,
         store = wiring_.store,
         bound = bound_,
         max = wiring_.options.erase_records_max,
         bytes_max] { job->is_complete = store->free_below(bound, max, bytes_max); },
        [this, job] {
          job->done = true;
          wake_.notify_all();
          if (!job->is_complete) wiring_.failed(job->is_complete.error());
        });
    wake_.await([&] { return job->done; });
    if (!job->is_complete) return;
    if (is_behind()) wiring_.ports.tracer.reach(Point::kFreeingBehind);
    if (*job->is_complete) {
      has_garbage_ = is_pending_;
      growth_ = is_pending_ ? growth_ - growth_before : 0;
      votes_.remove({}, bound_);
      if (bytes_max != 0) due_ = wiring_.scheduler.now() + wiring_.options.free_interval;
    } else {
      wiring_.ports.tracer.reach(Point::kEraseSlices);
      is_pending_ = true;
      growth_ -= std::min(growth_, bytes_max);
    }
    wake_.notify_all();
  }
}

void RecordEraser::check_state() const {
  HOLDFAST_CHECK(has_garbage_ || (!is_pending_ && growth_ == 0), growth_);
  if (!has_garbage_ || !job_.expired()) return;
  // No job runs, so the fiber must be about to start one.  Callers of await_room() wait for the
  // same event.
  HOLDFAST_CHECK(is_pending_ && (is_behind() || !wake_.has_waiter_without_timer()), bound_);
}

}  // namespace holdfast
