#include "protocol/replica/record_eraser.h"

#include <algorithm>
#include <utility>

#include "protocol/model/points.h"

namespace holdfast {
namespace {

// Records below it are garbage.  Whatever carries begin lies at begin - 1 or above, save a TRUNCATE
// of Mesos, which may name a first position past its own record.
Position garbage_bound(const Begin& begin) {
  if (begin.position == Position{0}) return Position{0};
  return std::min(begin.position.previous(), begin.made_at.value_or(Position::max()));
}

}  // namespace

RecordEraser::RecordEraser(Wiring wiring) : wiring_(std::move(wiring)), wake_(wiring_.scheduler) {}

void RecordEraser::start(std::optional<Position> first) {
  // Also where no record is left: the store may not have given back their space.
  bound_ = garbage_bound(wiring_.image.begin());
  is_pending_ = bound_ > Position{};
  if (first && *first < bound_) wiring_.ports.tracer.reach(Point::kEraseResumed);
  wiring_.scheduler.spawn([this] { run(); });
}

void RecordEraser::erase_below(const Begin& begin) {
  bound_ = std::max(bound_, garbage_bound(begin));
  is_pending_ = true;
  wake_.notify_all();
}

void RecordEraser::run() {
  struct Job {
    std::size_t erased = 0;
    std::optional<StoreError> error;
    bool done = false;
  };

  while (true) {
    while (!is_pending_) {
      wiring_.scheduler.rest("nothing to erase");
      wake_.wait();
    }
    is_pending_ = false;
    HOLDFAST_CHECK(
        bound_ <= wiring_.image.begin().position, bound_, wiring_.image.begin().position);
    auto job = std::make_shared<Job>();
    wiring_.ports.disk.submit(
        Lane::kBulk,
        [job, store = wiring_.store, bound = bound_, max = wiring_.records_max] {
          const auto erased = store->erase_below(bound, max);
          if (erased) {
            job->erased = *erased;
          } else {
            job->error = erased.error();
          }
        },
        [this, job] {
          job->done = true;
          wake_.notify_all();
          if (job->error) wiring_.failed(*job->error);
        });
    wake_.await([&] { return job->done; });
    if (job->error) return;
    if (job->erased == wiring_.records_max) {
      wiring_.ports.tracer.reach(Point::kEraseSlices);
      is_pending_ = true;
    }
  }
}

}  // namespace holdfast
