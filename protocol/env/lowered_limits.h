#pragma once

// Limits that are constant in production, and that the simulator lowers so that short runs reach
// them (docs/internals/default-run.md, "Limits").  Code reads such a constant through lowered().

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace holdfast {

// Each row has the enumerator, the name of the simulator's setting after "limit.", the range from
// which seeds draw it, and what it limits.
#define HOLDFAST_LIMITS(X)                                                                     \
  X(kLazyPositions, "lazy_positions", 1, 32, "learned records that wait for a write")          \
  X(kLazyBytes, "lazy_bytes", 64, 8192, "bytes of learned records that wait for a write")      \
  X(kLargeReply, "large_reply_bytes", 64, 2048, "a larger reply is not queued twice")          \
  X(kLongPositions, "long_positions", 1, 32, "a catch-up of more positions is long")           \
  X(kLongBytes, "long_bytes", 64, 4096, "a catch-up with such a reply is long")                \
  X(kCopyRequests, "copy_requests", 1, 4, "requests in one round of a long catch-up")          \
  X(kWindowBytes, "window_bytes", 512, 16'384, "smallest window that follows the links")       \
  X(kNearWindow, "near_window", 2, 32, "window between members that are near each other")      \
  X(kRunBytes, "run_bytes", 192, 4096, "bytes of a run in memory")                             \
  X(kFollowerBatch, "follower_batch", 1, 8, "positions in a follower's batch")                 \
  X(kBarriers, "barriers", 4, 8, "barriers that a member runs for listeners at once")          \
  X(kRepeatedEntry, "repeated_entry_bytes", 16, 512, "a listener compares it by its hash")     \
  X(kStepsPerNote, "steps_per_note", 1, 16, "steps of a scrub between two notes")              \
  X(kHolds, "holds", 12, 20, "holds of a log")                                                 \
  X(kStreamRequests, "stream_requests", 1, 4, "open requests of a gRPC stream")                \
  X(kStreamEntries, "stream_entries", 2, 32, "open entries of a gRPC stream")                  \
  X(kStreamBytes, "stream_bytes", 256, 8192, "open bytes of a gRPC stream")                    \
  X(kPackEntries, "pack_entries", 2, 8, "entries in one request")                              \
  X(kPackBytes, "pack_bytes", 128, 2048, "bytes of the entries in one request")                \
  X(kSentAppends, "sent_appends", 4, 32, "appends that a client sends ahead")                  \
  X(kLargeEntry, "large_entry_bytes", 16, 512, "a client asks before it sends such an entry")  \
  X(kAddressChecks, "address_checks", 1, 2, "changes of members whose addresses are checked")  \
  X(kWatches, "watches", 1, 4, "watches that wait at one machine")                             \
  X(kRoundQuestions, "round_questions", 1, 4, "questions of watches in one round")             \
  X(kQuestionBytes, "question_bytes", 64, 256, "bytes of the questions of waiting watches")    \
  X(kRoundBytes, "round_bytes", 1, 256, "bytes of the answers to watches in one round")        \
  X(kSearchStep, "search_step", 1, 4, "positions that a search by time reads at once")         \
  X(kLargeTruncation, "large_truncation_bytes", 64, 4096, "retention looks again sooner")      \
  X(kFeedBytes, "feed_bytes", 256, 8192, "events of a service that are kept without a hold")   \
  X(kHeldFeedBytes, "held_feed_bytes", 2048, 32'768, "events that are kept for a hold")        \
  X(kEventPage, "event_page_bytes", 32, 512, "bytes of the events in one page")                \
  X(kWaitingChanges, "waiting_changes", 2, 8, "consumers that wait for events at a machine")   \
  X(kDumps, "dumps", 1, 1, "dumps of a service's state that a machine keeps")                  \
  X(kTrailBytes, "trail_bytes", 256, 4096, "answers that are kept for answers.txt")            \
  X(kRestoredRecords, "restored_records", 1, 16, "records in one batch of a restore")          \
  X(kRestoredBytes, "restored_bytes", 64, 4096, "bytes in one batch of a restore")             \
  X(kJournalKeys, "journal_keys", 1, 8, "kinds of log lines whose repeats are counted")        \
  X(kFileBuffer, "file_buffer_bytes", 512, 16'384, "bytes of a file that wait in memory")      \
  X(kFilePiece, "file_piece_bytes", 4096, 32'768, "bytes of a file that are flushed together") \
  X(kPaddedBatch, "padded_batch_bytes", 64, 4096, "larger batches get no zeros ahead of them") \
  X(kSpareLogs, "spare_logs", 1, 1, "write-ahead logs that are kept for reuse")                \
  X(kSpareLog, "spare_log_bytes", 4096, 262'144, "size of a write-ahead log that is reused")

enum class Limit : std::uint8_t {
#define HOLDFAST_LIMIT_ENUMERATOR(enumerator, name, from, to, text) enumerator,
  HOLDFAST_LIMITS(HOLDFAST_LIMIT_ENUMERATOR)
#undef HOLDFAST_LIMIT_ENUMERATOR
      kCount
};

// The lowered value of each Limit.  0 means that the limit keeps its production value.
using LimitValues = std::array<std::uint64_t, static_cast<std::size_t>(Limit::kCount)>;

// Lowers the limits for the calling thread while this object exists.  Only simulations create one.
class LoweredLimits {
 public:
  explicit LoweredLimits(const LimitValues& values) : before_(std::exchange(values_, values)) {}

  ~LoweredLimits() { values_ = before_; }

  LoweredLimits(const LoweredLimits&) = delete;
  LoweredLimits& operator=(const LoweredLimits&) = delete;

  static std::uint64_t of(Limit limit) { return values_[static_cast<std::size_t>(limit)]; }

 private:  // NOLINTNEXTLINE(readability-identifier-naming): named like the other member
  static inline thread_local constinit LimitValues values_{};  // lint: allow(thread_local) ADR 0028
  const LimitValues before_;
};

template <std::integral Number>
Number lowered(Limit limit, Number constant) {
  const std::uint64_t value = LoweredLimits::of(limit);
  return value == 0 ? constant : std::min(constant, static_cast<Number>(value));
}

}  // namespace holdfast
