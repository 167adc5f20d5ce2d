#pragma once

#include <array>
#include <string>
#include <vector>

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

// Cannot see: that reads succeed at all.  A log that refuses every read for a valid reason passes;
// points and scenarios show that reads succeed.  A range that is truncated while it is read is
// measured from the begin at the call.
class NoHoles : public Judge {
 public:
  explicit NoHoles(const Bench& bench);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;
  void on_crash(NodeId node) override;
  void forget_below(Position p) override;

 private:
  struct Entry {
    Position position;
    std::uint64_t digest = 0;
  };

  struct Read {
    std::uint64_t op = 0;
    NodeId node;
    Interval range;
    // Of the replica when the read was called.
    Position begin;
    std::uint64_t begin_seq = 0;
    std::vector<Entry> entries;
  };

  void called(const Event& e);
  void entry(const Event& e);
  void returned(const Event& e);
  // Everything up to there was said to be readable.
  void promised(const Event& e);
  void check(const Event& e, const Read& read);
  void check_entries(const Event& e, const Read& read);
  void check_replica(const Event& e, const Read& read);
  // Whether [from, to) of the read holds no chosen append and nothing unchosen.
  void check_gap(const Event& e, const Read& read, Interval gap);
  void check_entry(const Event& e, const Read& read, const Entry& entry);

  // " at #29"; empty if no event of the run chose a value there.
  std::string chosen_at(Position p) const;

  std::vector<Read> reads_;
  // The vote that completed the first quorum at a position.
  PositionWindow<std::uint64_t> chosen_seq_;
  // By node: the last event that said where its log begins.
  std::array<std::uint64_t, 256> begin_seq_{};
};

}  // namespace holdfast::properties
