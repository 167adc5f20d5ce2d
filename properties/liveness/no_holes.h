#pragma once

// This judge checks that a successful read returns exactly the appends chosen in its range.

#include <array>
#include <string>
#include <vector>

#include "properties/facts/flat_map.h"
#include "properties/facts/judge.h"
#include "properties/facts/position_window.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kNoHoles{
    .name = "no_holes",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "a successful read of [from, to] returned exactly the chosen appends of the range, in "
        "order, from a replica that has learned all of it and truncated none; when a call returns "
        "how far a read may go, the replica has learned every position up to there",
    .reference = "docs/internals/protocol.md 8.3, I17",
};

// This judge does not check that reads ever succeed: a log that refuses every read for a valid
// reason passes.  The judge `whole_log` requires that reads succeed at the end.  If the log is
// truncated during a read, the read is checked against the start of the log at the time of the
// call.
class NoHoles : public Judge {
 public:
  explicit NoHoles(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;
  void on_crash(NodeId node) override;
  void forget_below(Position p) override;

  // Gives the judge the entry that the next kReadEntry event is about.  The event has only a
  // digest, so without the entry a violation could not say which field is wrong.
  void show_entry(const Value& entry) { shown_ = {entry.bytes, entry.key}; }

 private:
  struct Entry {
    Position position;
    std::uint64_t digest = 0;
    // The entry as given to show_entry().  Its bytes are null if show_entry() was not called for
    // it.
    KeyedEntry fields;
  };

  struct Read {
    std::uint64_t op = 0;
    // How the message of a violation names this read, such as "read 637 (holdfast backup)".
    std::string name;
    NodeId node;
    Interval range;
    // The start of the replica's log when the read was called.
    Position begin;
    std::uint64_t begin_seq = 0;
    std::vector<Entry> entries;
  };

  void called(const Event& e);
  void entry(const Event& e);
  void returned(const Event& e);
  // The calls catchup(), barrier() and await() of Log::Reader (protocol/log.h) tell their caller up
  // to which position it may read.  Checks that the replica knows every chosen value up to that
  // position.
  void promised(const Event& e);
  void check(const Event& e, const Read& read);
  void check_entries(const Event& e, const Read& read);
  void check_replica(const Event& e, const Read& read);
  // Checks that every position in `gap`, which the read skipped, holds a chosen value other than an
  // append.
  void check_gap(const Event& e, const Read& read, Interval gap);
  void check_entry(const Event& e, const Read& read, const Entry& entry);

  // Says how the fields of an entry differ from those of the append with this digest, or "".
  std::string difference(const KeyedEntry& read, std::uint64_t digest) const;

  // Cites the event that chose the value at `p`, as in " at #29".  Returns an empty string if no
  // event of this run did.
  std::string chosen_at(Position p) const;

  std::vector<Read> reads_;
  KeyedEntry shown_;
  // The key of each appended value, by the value's digest.
  FlatMap<IdempotencyKey> keys_;
  // For each position, the sequence number of the vote that completed the first quorum.
  PositionWindow<std::uint64_t> chosen_seq_;
  // For each node, the sequence number of the last event that reported the start of its log.
  std::array<std::uint64_t, 256> begin_seq_{};
};

}  // namespace holdfast::properties
