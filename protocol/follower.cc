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
  Log::Reader reader = node_.log().reader();
  const StackNote note(scheduler, "follow", [&](StateHash& hash) {
    hash.add(deadline);
    hash.add(position_);
    hash.add(reported_begin_);
    hash.add(rewound_to_);
    hash.add(std::uint64_t{must_pause_});
  });
  if (reported_begin_ && reported_begin_ == goes_on_at()) {
    pause_until(std::min(deadline, scheduler.now() + kRepeatAfter));
  } else if (must_pause_) {
    pause_until(scheduler.now() + kShortestWait);
  }
  must_pause_ = false;

  const auto unread = [&] { return reader.gaps().count(position_, reader.first_missing()); };
  const auto has_news = [&] { return unread() > 0 || goes_on_at(); };
  if (!has_news()) {
    const NotedWait wait(scheduler, "for news");
    // Reader::await() is not used here, because it keeps asking the other members for a position
    // that may never be written, and misses new entries while it waits for a dead member.
    if (!node_.log().w_.replica.progress().await_until(deadline, has_news))
      return {.kind = Kind::kNothingYet, .next = position_};
  }
  if (const auto next = goes_on_at()) return truncated(*next);

  const std::uint64_t count = std::min(unread(), lowered(Limit::kFollowerBatch, kBatchPositions));
  auto page = reader.read_page(
      position_, reader.gaps().advance(position_, count - 1), node_.options().entry_bytes_max);
  if (page) {
    position_ = page->last.next();
    return {.kind = Kind::kEntries, .entries = std::move(page->entries), .next = position_};
  }
  if (const auto next = goes_on_at()) return truncated(*next);
  // The read failed on a truncation that is already on the disk, but has not yet moved the log's
  // first position in memory.  The follower pauses, and a later call reports the truncation.
  pause_until(scheduler.now() + kShortestWait);
  return {.kind = Kind::kNothingYet, .next = position_};
}

// If `position_` was truncated or lost in a restore, returns the next position that the log still
// has.  Otherwise returns nullopt.
std::optional<Position> Follower::goes_on_at() const {
  const Log::Reader reader = node_.log().reader();
  const Position next = reader.gaps().skip(position_);
  if (next < reader.beginning()) return reader.beginning();
  return reader.gaps().around_start(position_) ? std::optional(next) : std::nullopt;
}

Follower::Batch Follower::truncated(Position next) {
  reported_begin_ = next;
  // `made_at` is a slot (restore_gaps.h), but needs no translation: the truncation was written
  // after the last restore, and there slots and positions are equal.
  return {.kind = Kind::kTruncated, .next = next, .truncated_at = node_.image().begin().made_at};
}

void Follower::pause_until(Instant at) {
  const NotedWait wait(node_.scheduler(), "pauses");
  node_.scheduler().sleep_until(at);
}

}  // namespace holdfast
