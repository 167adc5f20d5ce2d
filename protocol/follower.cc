#include "protocol/follower.h"

#include <algorithm>
#include <utility>

#include "protocol/env/lowered_limits.h"

#include "protocol/fiber/stack_note.h"

namespace holdfast {
namespace {

// A wait of zero would only yield to other fibers, so a loop around next() would keep the member
// from ever handling its next event.
constexpr Duration kShortestWait = Duration::milliseconds(1);
// next() waits up to this long before it reports the same truncation again.
constexpr Duration kRepeatAfter = Duration::milliseconds(100);

}  // namespace

Follower::Batch Follower::next(Duration patience) {
  return next_until(node_.scheduler().now() + std::max(patience, kShortestWait));
}

Follower::Batch Follower::next() {
  while (true) {
    Batch batch = next_until(Instant::never());
    if (batch.kind != Kind::kNothingYet) return batch;
  }
}

void Follower::seek(Position position) {
  if (position < position_) {
    must_pause_ = must_pause_ || position <= rewound_to_;
    rewound_to_ = std::max(rewound_to_.value_or(position), position);
  }
  if (position >= reported_begin_) reported_begin_.reset();
  position_ = position;
}

Follower::Batch Follower::next_until(Instant deadline) {
  Scheduler& scheduler = node_.scheduler();
  const LogImage& image = node_.image();
  const StackNote note(scheduler, "follow", [&](StateHash& hash) {
    hash.add(deadline);
    hash.add(position_);
    hash.add(reported_begin_);
    hash.add(rewound_to_);
    hash.add(std::uint64_t{must_pause_});
  });
  if (reported_begin_ == image.begin().position) {
    pause_until(std::min(deadline, scheduler.now() + kRepeatAfter));
  } else if (must_pause_) {
    pause_until(scheduler.now() + kShortestWait);
  }
  must_pause_ = false;

  const auto has_news = [&] { return image.first_missing(Position{}) > position_; };
  if (!has_news()) {
    const NotedWait wait(scheduler, "for news");
    // Reader::await() is not used here, because it keeps asking the other members for a position
    // that may never be written, and misses new entries while it waits for a dead member.
    if (!node_.log().w_.replica.progress().await_until(deadline, has_news))
      return {.kind = Kind::kNothingYet, .next = position_};
  }
  if (position_ < image.begin().position) return truncated();

  const std::uint64_t learned = image.first_missing(Position{}).value - position_.value;
  const Position end =
      position_ + std::min(learned, lowered(Limit::kFollowerBatch, kBatchPositions));
  auto page =
      node_.log().reader().read_page(position_, end.previous(), node_.options().entry_bytes_max);
  if (page) {
    position_ = page->last.next();
    return {.kind = Kind::kEntries, .entries = std::move(page->entries), .next = position_};
  }
  if (position_ < image.begin().position) return truncated();
  // The read failed on a truncation that is already on the disk, but has not yet moved the log's
  // first position in memory.  The follower pauses, and a later call reports the truncation.
  pause_until(scheduler.now() + kShortestWait);
  return {.kind = Kind::kNothingYet, .next = position_};
}

Follower::Batch Follower::truncated() {
  const Begin begin = node_.image().begin();
  reported_begin_ = begin.position;
  return {.kind = Kind::kTruncated, .next = begin.position, .truncated_at = begin.made_at};
}

void Follower::pause_until(Instant at) {
  const NotedWait wait(node_.scheduler(), "pauses");
  node_.scheduler().sleep_until(at);
}

}  // namespace holdfast
