#pragma once

// The judge that checks, at the end of a run, that every machine can read the whole log.

#include <map>
#include <set>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kWholeLog{
    .name = "whole_log",
    .modality = Modality::kEventually,
    .order = Order::kTotal,
    .failure = FailureClass::kLiveness,
    .statement =
        "once all faults have ended, every member and listener reads the log from its beginning to "
        "the last acknowledged entry, and a listener still has those entries after a power failure",
    .reference = "docs/internals/protocol.md 8.3 and 12",
};

// This judge checks the range of each final read.  The judge `no_holes` checks that a read returns
// exactly the chosen entries of its range, and `durability` that every acknowledged entry is the
// chosen one at its position.  Together they show that each machine returns every acknowledged
// entry that is not truncated.
//
// The judge reports nothing until it is told what to require.  It has no deadline of its own.
class WholeLog : public Judge {
 public:
  explicit WholeLog(const JudgeContext& context);

  // Requires of `node` a successful read of all positions up to end() that are not truncated.
  void require_read(NodeId node);

  // The position of the last entry that was acknowledged before the first call of require_read().
  Position end() const { return end_; }

  bool awaits(NodeId node) const { return unread_.contains(node); }

  bool done() const { return unread_.empty(); }

  // Reports each required read that has not succeeded.  Call this when the time for them is over.
  void report_missing_reads();

  // Checks that `node` found all positions up to end() on its disk at its last boot.  Requires: the
  // node has opened its directory since that boot.
  void check_stored(NodeId node);

  void on_event(const Event& e) override;

 private:
  void returned(const Event& e);

  bool is_fixed_ = false;
  Position end_;
  // The nodes whose required read has not succeeded yet.
  std::set<NodeId> unread_;
  // For each node, the first position that its disk lacked at its last boot.
  std::map<NodeId, Position> missing_on_disk_;
};

}  // namespace holdfast::properties
