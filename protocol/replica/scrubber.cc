#include "protocol/replica/scrubber.h"

#include <algorithm>

#include "protocol/env/lowered_limits.h"

#include "protocol/model/points.h"

namespace holdfast {
namespace {

// The background check of all stored records (the scrub) works in small steps, because a client's
// read may have to wait for one step.
constexpr std::int64_t kStepsPerSecond = 8;
// The store saves the progress of the background check in a note, a small bookkeeping record.  An
// idle log writes no notes, so the scrubber causes one after this many steps.
constexpr std::uint64_t kStepsPerNote = 60 * kStepsPerSecond;

}  // namespace

void Scrubber::start() {
  if (w_.options.scrub_interval != Duration()) w_.scheduler.spawn([this] { run(); });
}

std::optional<Duration> Scrubber::age() const {
  if (!last_.age) return std::nullopt;
  return *last_.age + std::max(w_.scheduler.now() - reported_at_, Duration());
}

void Scrubber::step(std::size_t bytes) {
  const auto result = std::make_shared<StoreResult<Scrubbed>>();
  w_.ports.disk.submit(
      Lane::kBulk,
      [result, store = w_.store, end = w_.image.voting_end(), bytes] {
        *result = store->scrub(end, bytes);
      },
      [this, result] { *result ? ended_.notify_all() : w_.failed(result->error()); });
  ended_.wait();
  last_ = **result;
  reported_at_ = w_.scheduler.now();
}

void Scrubber::run() {
  const Duration pause = Duration::seconds(1) / kStepsPerSecond;
  step(0);
  for (std::uint64_t steps = 1; last_.age; ++steps) {
    w_.scheduler.sleep_for(
        last_.is_in_round ? pause : std::max(pause, w_.options.scrub_interval - *last_.age));
    step(w_.options.scrub_bytes / kStepsPerSecond + 1);
    if (!last_.is_in_round) w_.ports.tracer.reach(Point::kScrubbed);
    if (!last_.is_in_round || steps % lowered(Limit::kStepsPerNote, kStepsPerNote) == 0)
      w_.commits.stage_uncounted(w_.image.metadata());
  }
}

}  // namespace holdfast
