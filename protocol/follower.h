#pragma once

// Follows a member's copy of the log, for code that applies every entry in order.
//
//   Follower follower(node, applied);
//   while (true) {
//     const Follower::Batch batch = follower.next();
//     if (batch.kind == Follower::Kind::kTruncated) follower.seek(restore(batch.next));
//     for (const Entry& entry : batch.entries) apply(entry);
//   }
//
// No loop around next() can spin: a call that has nothing new to say waits first.

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/node.h"

namespace holdfast {

// For one fiber of the node at a time.  It sends no message: it sees what the member learns by
// itself, or for a barrier.  The node outlives it.
class Follower {
 public:
  // The most positions that one batch covers.  It ends sooner when its entries together reach
  // NodeOptions::entry_bytes_max.
  static constexpr std::uint64_t kBatchPositions = 64;

  enum class Kind : std::uint8_t {
    kEntries,     // it has advanced; `entries` is empty if those positions hold none
    kNothingYet,  // nothing new was learned in time
    kTruncated,   // the log no longer has position(), and begins at `next`
  };

  struct Batch {
    Kind kind = Kind::kNothingYet;
    std::vector<Entry> entries = {};
    // Where to go on.  After kTruncated the follower stays where it is until seek() moves it, so
    // that nothing is skipped by accident.
    Position next = {};
    // kTruncated only: the position at which that truncation was written, if the log knows it.
    // What was appended before the truncation and is still there lies below it.
    std::optional<Position> truncated_at = {};
  };

  explicit Follower(Node& node, Position from = {}) : node_(node), position_(from) {}

  // Waits for news for at most `patience`, though never less than a millisecond.
  Batch next(Duration patience);

  // Waits for news without a limit.
  Batch next();

  // The first position that it has not yet returned or passed.
  Position position() const { return position_; }

  // Goes on at `position`, which may be earlier, or not yet written.
  void seek(Position position);

 private:
  Batch next_until(Instant deadline);
  Batch truncated();
  void pause_until(Instant at);

  Node& node_;
  Position position_;
  // It has reported that the log begins here, and was not moved there since.
  std::optional<Position> reported_begin_;
  // The highest position that it was moved back to.  Going back there again is no progress.
  std::optional<Position> rewound_to_;
  bool must_pause_ = false;
};

}  // namespace holdfast
