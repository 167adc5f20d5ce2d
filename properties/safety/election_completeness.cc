#include "properties/safety/election_completeness.h"

#include <algorithm>

#include <fmt/format.h>

namespace holdfast::properties {

ElectionCompleteness::ElectionCompleteness(const JudgeContext& context)
    : Judge(kElectionCompleteness,
            {EventKind::kElecting,
             EventKind::kElected,
             EventKind::kProposed,
             EventKind::kRestoredLost,
             EventKind::kPassedLost,
             EventKind::kAppendReturned,
             EventKind::kTruncateReturned},
            context) {}

void ElectionCompleteness::on_event(const Event& e) {
  if (e.kind == EventKind::kProposed) {
    proposed(e);
  } else if (e.kind == EventKind::kElecting) {
    elections_[e.node.value] =
        Election{.ballot = {e.word(0)}, .floor = acknowledged_, .seq = e.seq};
    tenures_[e.node.value].reset();
  } else if (e.kind == EventKind::kElected) {
    elected(e);
  } else if (e.kind == EventKind::kRestoredLost) {
    lost_[e.node].positions.add({e.word(0)}, {e.word(1)});
  } else if (e.kind == EventKind::kPassedLost) {
    lost_[e.node].passed_below = {e.word(0)};
  } else {
    acknowledged(e);
  }
}

void ElectionCompleteness::on_crash(NodeId node) {
  elections_[node.value].reset();
  tenures_[node.value].reset();
  lost_.erase(node);
}

void ElectionCompleteness::acknowledged(const Event& e) {
  const OpResult result = OpResult::of(e);
  if (result.outcome != Outcome::kOk) return;
  if (acknowledged_ && acknowledged_->position >= result.position) return;
  acknowledged_ = Claim{result.position, e.seq};
}

void ElectionCompleteness::elected(const Event& e) {
  const Ballot ballot{e.word(0)};
  std::optional<Position> end;
  if (e.word(1) != kNoPosition) end = Position{e.word(1)};
  tenures_[e.node.value] = Tenure{.ballot = ballot, .end = end, .seq = e.seq};

  const std::optional<Election> election = elections_[e.node.value];
  elections_[e.node.value].reset();
  if (!election || election->ballot != ballot) {
    violated(e, fmt::format("elected at ballot {}, which no elect() had begun", show(ballot)));
    return;
  }
  if (election->floor && (!end || *end < election->floor->position)) {
    violated(e,
             fmt::format("elected at ballot {} with end {}, but position {} was acknowledged{}, "
                         "before elect() was called{}",
                         show(ballot),
                         end ? std::to_string(end->value) : "none",
                         election->floor->position.value,
                         at_event(election->floor->seq),
                         at_event(election->seq)));
  }
  if (end) check_learned(e, *end);
}

void ElectionCompleteness::check_learned(const Event& e, Position last) {
  const ReplicaView& view = facts().replica(e.node);
  Position missing = std::max(view.learned.frontier(), view.begin);
  const Lost& lost = lost_[e.node];
  while (missing <= last && (view.learned.contains(missing) ||
                             (missing < lost.passed_below && lost.positions.contains(missing))))
    missing = missing.next();
  if (missing > last) return;
  violated(e,
           fmt::format("elected with end {}, but its local replica has not learned position {} "
                       "(its begin is {})",
                       last.value,
                       missing.value,
                       view.begin.value));
}

void ElectionCompleteness::proposed(const Event& e) {
  const std::optional<Tenure>& tenure = tenures_[e.node.value];
  const Vote vote = Vote::of(e);
  if (!tenure || tenure->ballot != vote.ballot || !tenure->end) return;
  if (vote.position > *tenure->end) [[likely]]
    return;
  violated(
      e,
      fmt::format("the coordinator elected{} with ballot {} and end {} writes {} at position {}",
                  at_event(tenure->seq),
                  show(vote.ballot),
                  tenure->end->value,
                  show(vote.value),
                  vote.position.value));
}

}  // namespace holdfast::properties
