#pragma once

// This judge checks that the log is truncated correctly.  A node's `begin` is the first position of
// its log that is not truncated.

#include <array>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kTruncation{
    .name = "truncation",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "begin moves only forward, across crashes too, and only as far as a chosen "
        "TRUNCATE; a TRUNCATE reaches no further than what is chosen below it; no member "
        "votes for, or learns, what it has truncated",
    .reference = "docs/internals/proofs.md 4, I5, I6, I16",
};

// This judge cannot detect records below `begin` that were not deleted; they only waste space.  A
// node must not vote or learn below its `begin`, but the judge allows such an event at the same
// simulated time at which `begin` moved, because the order of simultaneous events means nothing.
class Truncation : public Judge {
 public:
  explicit Truncation(const JudgeContext& context);

  void on_event(const Event& e) override;
  void on_chosen(const Event& e, const Decision& decision) override;
  void on_wipe(NodeId node) override;

 private:
  // The start of the log that a node has reported since it last got an empty disk, with the time
  // and sequence number of that event.
  struct Said {
    Position begin;
    std::int64_t time_ns = 0;
    std::uint64_t seq = 0;
  };

  void moved(const Event& e, Position begin, std::uint64_t begin_at);
  void restored(const Event& e);
  void check_maker(const Event& e, Position begin, std::uint64_t begin_at);
  void check_kept(const Event& e, Position p, ValueName value);

  std::array<Said, 256> said_{};
  // The highest `begin` of any data directory that existed before the run.
  Position inherited_;
};

}  // namespace holdfast::properties
