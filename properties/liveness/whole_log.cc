#include "properties/liveness/whole_log.h"

#include <algorithm>

#include <fmt/format.h>

#include "properties/facts/progress_report.h"

namespace holdfast::properties {
namespace {

Position first_unlearned(const ReplicaView& view) {
  return std::max(view.begin, view.learned.frontier());
}

}  // namespace

WholeLog::WholeLog(const JudgeContext& context)
    : Judge(kWholeLog,
            {EventKind::kAppendReturned,
             EventKind::kReadReturned,
             EventKind::kRestored,
             EventKind::kRestoredLearned},
            context) {}

void WholeLog::require_read(NodeId node) {
  is_fixed_ = true;
  unread_.insert(node);
}

void WholeLog::on_event(const Event& e) {
  if (e.kind == EventKind::kAppendReturned) {
    const OpResult result = OpResult::of(e);
    if (!is_fixed_ && result.outcome == Outcome::kOk) end_ = std::max(end_, result.position);
  } else if (e.kind == EventKind::kReadReturned) {
    returned(e);
  } else {
    missing_on_disk_[e.node] = first_unlearned(facts().replica(e.node));
  }
}

void WholeLog::returned(const Event& e) {
  if (static_cast<Outcome>(e.word(1)) != Outcome::kOk) return;
  // The node has read the whole log if its read (words 2 and 3 are the first and last position)
  // spans from the highest chosen truncation to `end_`.  The node's own first position is ignored.
  if (Position{e.word(2)} <= facts().chosen().truncated() && Position{e.word(3)} >= end_)
    unread_.erase(e.node);
}

void WholeLog::report_missing_reads() {
  for (const NodeId node : unread_) {
    violated(node,
             fmt::format("position {} was acknowledged, but this machine has not read the log up "
                         "to there; the first position that it has not learned is {}\n{}",
                         end_.value,
                         first_unlearned(facts().replica(node)).value,
                         to_text(progress_report(facts()))));
  }
}

void WholeLog::check_stored(NodeId node) {
  const Position missing = missing_on_disk_.at(node);
  if (missing > end_) return;
  violated(node,
           fmt::format("this listener has read the log up to position {}, but after a power "
                       "failure its disk lacks position {}",
                       end_.value,
                       missing.value));
}

}  // namespace holdfast::properties
