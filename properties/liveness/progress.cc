#include "properties/liveness/progress.h"

#include <algorithm>

#include <fmt/format.h>

#include "properties/facts/progress_report.h"

namespace holdfast::properties {
namespace {

std::optional<Goal> goal_called(EventKind kind) {
  if (kind == EventKind::kElectCalled) return Goal::kElect;
  if (kind == EventKind::kAppendCalled) return Goal::kAppend;
  if (kind == EventKind::kTruncateCalled) return Goal::kTruncate;
  if (kind == EventKind::kReadCalled) return Goal::kRead;
  if (kind == EventKind::kCatchupCalled) return Goal::kCatchUp;
  return std::nullopt;
}

}  // namespace

std::string_view name_of(Goal goal) {
  switch (goal) {
    case Goal::kElect:
      return "an election";
    case Goal::kAppend:
      return "an append";
    case Goal::kTruncate:
      return "a truncate";
    case Goal::kRead:
      return "a read";
    case Goal::kCatchUp:
      return "a catch-up";
    case Goal::kVote:
      return "the recovery of a member";
  }
  HOLDFAST_UNREACHABLE("goal");
}

Progress::Progress(const JudgeContext& context)
    : Judge(kProgress,
            {EventKind::kElectCalled,
             EventKind::kElectReturned,
             EventKind::kAppendCalled,
             EventKind::kAppendReturned,
             EventKind::kTruncateCalled,
             EventKind::kTruncateReturned,
             EventKind::kReadCalled,
             EventKind::kReadReturned,
             EventKind::kCatchupCalled,
             EventKind::kCatchupReturned,
             EventKind::kStatus,
             EventKind::kRestored},
            context) {}

void Progress::on_heal(std::span<const NodeId> core) {
  healed_ = true;
  core_.assign(core.begin(), core.end());
}

void Progress::require(Requirement requirement) {
  HOLDFAST_REQUIRE(healed_);
  HOLDFAST_REQUIRE(requirement.within_events != std::uint64_t{0});
  outstanding_.push_back({.requirement = requirement, .since = facts().seq()});
}

bool Progress::overdue(std::uint64_t seq) const {
  return std::any_of(outstanding_.begin(), outstanding_.end(), [&](const Outstanding& o) {
    return o.is_overdue(seq);
  });
}

bool Progress::in_core(NodeId node) const {
  return std::find(core_.begin(), core_.end(), node) != core_.end();
}

void Progress::on_event(const Event& e) {
  if (!healed_) return;
  // A member may crash after it has stored the status VOTING but before it reports that status.
  // Then only the event kRestored of its next boot shows the status.
  if (e.kind == EventKind::kStatus || e.kind == EventKind::kRestored) {
    if (static_cast<Status>(e.word(0)) == Status::kVoting) met(e, Goal::kVote, e.seq);
  } else if (const auto goal = goal_called(e.kind)) {
    calls_.at(e.word(0)) = {.goal = *goal, .seq = e.seq};
  } else {
    returned(e);
  }
}

void Progress::returned(const Event& e) {
  const Call* found = calls_.find(e.word(0));
  if (found == nullptr) return;
  const Call call = *found;
  calls_.erase(e.word(0));
  if (static_cast<Outcome>(e.word(1)) == Outcome::kOk) met(e, call.goal, call.seq);
}

void Progress::met(const Event& e, Goal goal, std::uint64_t called) {
  const auto meets = [&](const Outstanding& o) {
    return o.requirement.goal == goal && called > o.since &&
           (!o.requirement.by || *o.requirement.by == e.node) &&
           (o.requirement.outside || in_core(e.node));
  };
  for (const Outstanding& o : outstanding_) {
    if (!meets(o) || !o.is_overdue(e.seq)) continue;
    violated(e,
             fmt::format("{} completed {} events after it was required; the bound is {}",
                         name_of(goal),
                         e.seq - o.since,
                         *o.requirement.within_events));
  }
  std::erase_if(outstanding_, meets);
}

void Progress::finish() {
  // The requirement that a member reaches the status VOTING lapses if the member has been removed
  // from the cluster in the meantime.
  const auto is_gone = [&](const Requirement& requirement) {
    const auto member = requirement.by ? facts().member(*requirement.by) : std::nullopt;
    return requirement.goal == Goal::kVote && member &&
           !facts().latest_list().members.contains(*member);
  };
  for (const Outstanding& o : outstanding_) {
    if (is_gone(o.requirement)) continue;
    violated(o.requirement.by.value_or(NodeId{}),
             fmt::format("{} did not complete in the {} events since it was required\n{}",
                         name_of(o.requirement.goal),
                         facts().seq() - o.since,
                         to_text(progress_report(facts()))));
  }
}

}  // namespace holdfast::properties
