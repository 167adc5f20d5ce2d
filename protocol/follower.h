#pragma once

// Follower reads a member's copy of the log as it grows, for code that applies every entry in
// order.
//
//   Follower follower(node, applied);
//   while (true) {
//     const Follower::Batch batch = follower.next();
//     if (batch.kind == Follower::Kind::kTruncated) follower.seek(restore(batch.next));
//     for (const Entry& entry : batch.entries) apply(entry);
//   }
//
// A loop around next() cannot become a busy loop, because a call that has nothing new to return
// waits before it returns.

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/node.h"

namespace holdfast {

// Only one fiber of the node may use a Follower at a time.  A Follower sends no messages: it
// returns only the entries that the member has learned (knows to be chosen).  The member learns
// entries in the background, or during a call of Log::Reader::barrier() (log.h).  The node must
// outlive the Follower.
class Follower {
 public:
  // Maximum number of positions that one batch covers.  A batch ends earlier if the total size of
  // its entries reaches NodeOptions::entry_bytes_max.
  static constexpr std::uint64_t kBatchPositions = 64;

  enum class Kind : std::uint8_t {
    // The follower advanced.  `entries` is empty if the positions that it passed hold no client
    // entries.
    kEntries,
    kNothingYet,  // The member learned nothing new before the timeout.
    // The entry at position() is gone, because the log was truncated past it or a restore has lost
    // it.  The log goes on at `next`.
    kTruncated,
  };

  struct Batch {
    Kind kind = Kind::kNothingYet;
    std::vector<Entry> entries = {};
    // The position at which to continue.  After kTruncated the follower does not move until the
    // caller calls seek(), so that no entry is skipped by accident.
    Position next = {};
    // Set only for kTruncated.  A truncation is itself a record in the log, and this is that
    // record's position, if the log knows it.  All remaining entries that were appended before the
    // truncation lie below this position.
    std::optional<Position> truncated_at = {};
  };

  explicit Follower(Node& node, Position from = {}) : node_(node), position_(from) {}

  // Returns the next batch.  Waits at most `patience` for new entries; a timeout below one
  // millisecond counts as one millisecond.
  Batch next(Duration patience);

  // Returns the next batch, and waits without a timeout for new entries or a truncation.
  Batch next();

  // The first position that the follower has neither returned nor skipped.
  Position position() const { return position_; }

  // Moves the follower to `position`, which may be an earlier position or one that is not written
  // yet.
  void seek(Position position);

 private:
  Batch next_until(Instant deadline);
  std::optional<Position> goes_on_at() const;
  Batch truncated(Position next);
  void pause_until(Instant at);

  Node& node_;
  Position position_;
  // The start of the log that the last kTruncated batch reported.  Cleared when seek() moves the
  // follower to that position or beyond.
  std::optional<Position> reported_begin_;
  // The highest target of any seek() that moved backwards.  If another seek() moves back to this
  // position or a lower one, the caller is making no progress, so the following next() pauses
  // first.
  std::optional<Position> rewound_to_;
  bool must_pause_ = false;
};

}  // namespace holdfast
