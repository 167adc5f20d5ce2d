#pragma once

// This judge checks that everything clients observed is consistent with a single log.

#include <optional>
#include <vector>

#include "properties/facts/claim.h"
#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kHistory{
    .name = "history",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "the results that clients saw are consistent with one log: each position has one value, "
        "which a client appended, in real-time order; an entry that was acknowledged or read "
        "appears in every later read that covers it, unless a truncate that covers it was called",
    .reference = "docs/internals/protocol.md 8; Herlihy and Wing, Linearizability",
};

// Uses only the events that report clients' calls and their results, so it checks what a user of
// the real system could check.  The one exception is that it knows which positions were already in
// the log before the run.
//
// This judge cannot detect errors that no client observed.  It does not look for missing entries
// below the highest position that a client asked to truncate to, nor in a gap of more than 2^20
// positions within one read.
class History : public Judge {
 public:
  explicit History(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;

 private:
  enum class Known : std::uint8_t {
    kNothing,
    kAppend,  // The position holds the append with `Slot::digest`.
    kOther,   // The position holds no append: it holds a truncation, or a read skipped it.
  };

  struct Slot {
    Known known = Known::kNothing;
    // The id of the operation acknowledged at this position, or 0 if only reads have shown it.
    std::uint64_t op = 0;
    std::uint64_t digest = 0;
    // The sequence number of the event that showed what the position holds.
    std::uint64_t seq = 0;
    // The sequence number of the event that acknowledged `op`.
    std::uint64_t op_seq = 0;
  };

  struct Op {
    std::uint64_t digest = 0;
    // The highest position that had been acknowledged when the operation was called.  Appends that
    // share an idempotency key all use the value from the first of those calls.
    std::optional<Claim> floor;
    bool keyed = false;
  };

  struct Appended {
    std::uint32_t calls = 0;
    std::uint32_t failed = 0;
    std::uint32_t places = 0;
    // The highest position that had been acknowledged when this value was first appended.
    std::optional<Claim> floor;
    // The sequence numbers of the last event that reported a failed append of this value, and of
    // the last event that showed the value at a new position.
    std::uint64_t failed_seq = 0;
    std::uint64_t placed_seq = 0;
  };

  struct Entry {
    Position position;
    std::uint64_t digest = 0;
  };

  struct Read {
    std::uint64_t op = 0;
    NodeId node;
    std::vector<Entry> entries;
  };

  void append_called(const Event& e);
  void append_returned(const Event& e);
  void truncate_returned(const Event& e);
  // Checks the last position of the log, as returned by an election or by Log::Reader::barrier()
  // (protocol/log.h).
  void end_returned(const Event& e);
  void read_entry(const Event& e);
  void read_returned(const Event& e);
  void check_read(const Event& e, const Read& read, Position from, Position to);
  std::optional<Op> take(std::uint64_t op);
  void check_floor(const Event& e, const OpResult& result, const Op& op);
  // Records that position `p` holds the append with this digest.  Returns the slot, so that the
  // caller can record which operation was acknowledged.
  Slot& place(const Event& e, Position p, std::uint64_t digest);
  // Records that a read found no append in [first, last].
  void pass_over(const Event& e, Position first, Position last);
  void no_append(const Event& e, Position p);

  std::optional<Claim> acknowledged_;
  // The highest position that any client asked to truncate to.
  Position truncate_called_;
  FlatMap<Op> ops_;
  FlatMap<Appended> appended_;  // Indexed by the value's digest.
  // Truncated positions stay, because a client may get the answer to an append at any later time.
  PositionWindow<Slot> slots_;
  std::vector<Read> reads_;
};

}  // namespace holdfast::properties
