#include "properties/clients/refusals.h"

#include <fmt/format.h>

#include "protocol/model/read_error.h"

#include "properties/facts/claim.h"

namespace holdfast::properties {

using Kind = ReadError::Kind;

Refusals::Refusals(const JudgeContext& context)
    : Judge(kRefusals,
            {EventKind::kReadCalled,
             EventKind::kReadReturned,
             EventKind::kCatchupCalled,
             EventKind::kCatchupReturned,
             EventKind::kBarrierCalled,
             EventKind::kBarrierReturned,
             EventKind::kAwaitCalled,
             EventKind::kAwaitReturned,
             EventKind::kReadRefused,
             EventKind::kLearned,
             EventKind::kRestored,
             EventKind::kStatus},
            context) {}

void Refusals::on_event(const Event& e) {
  if (said_.size() <= e.node.value) said_.resize(e.node.value + 1U);
  if (e.kind == EventKind::kLearned || e.kind == EventKind::kRestored ||
      e.kind == EventKind::kStatus) {
    note(e);
  } else if (e.kind == EventKind::kReadCalled) {
    calls_.at(e.word(0)) = {.called = e.kind, .range = {{e.word(1)}, {e.word(2)}}};
  } else if (e.kind == EventKind::kCatchupCalled || e.kind == EventKind::kBarrierCalled ||
             e.kind == EventKind::kAwaitCalled) {
    calls_.at(e.word(0)) = {.called = e.kind, .range = {}};
  } else if (e.kind == EventKind::kReadRefused) {
    refused(e);
  } else {
    returned(e);
  }
}

void Refusals::note(const Event& e) {
  Said& said = said_[e.node.value];
  if (e.kind == EventKind::kLearned) {
    said.learned.at({e.word(0)}) = e.seq;
    return;
  }
  if (e.kind == EventKind::kRestored) said.restored = e.seq;
  said.status = static_cast<Status>(e.word(0)) == Status::kVoting ? e.seq : 0;
}

void Refusals::forget_below(Position p) {
  for (Said& said : said_)
    said.learned.drop_below(p);
}

std::string Refusals::learned_text(NodeId node, Position p) const {
  if (p < facts().replica(node).begin) return "but it is truncated";
  const Said& said = said_[node.value];
  const std::uint64_t* seq = said.learned.find(p);
  if (seq != nullptr && *seq > said.restored) return "but it was learned" + at_event(*seq);
  return "but it was learned before the start" + at_event(said.restored);
}

void Refusals::refused(const Event& e) {
  Call* call = calls_.find(e.word(0));
  if (call == nullptr) {
    violated(e, fmt::format("operation {} was refused, but is not under way", e.word(0)));
    return;
  }
  call->reason_given = true;
  const std::string wrong = objection(e, *call);
  if (wrong.empty()) return;
  violated(e,
           fmt::format("operation {} was refused at position {} for reason {}, {}",
                       e.word(0),
                       e.word(2),
                       e.word(1),
                       wrong));
}

void Refusals::returned(const Event& e) {
  const Call* call = calls_.find(e.word(0));
  if (call == nullptr) return;
  const bool failed = static_cast<Outcome>(e.word(1)) != Outcome::kOk;
  // A failed operation must have reported its reason.  A catch-up is exempt, because on an empty
  // log it has no position to return, and ends as failed without a reason.
  if (failed && !call->reason_given && call->called != EventKind::kCatchupCalled) {
    violated(e, fmt::format("operation {} failed without a reason", e.word(0)));
  }
  calls_.erase(e.word(0));
}

std::string Refusals::objection(const Event& e, const Call& call) const {
  const auto kind = static_cast<Kind>(e.word(1));
  switch (kind) {
    case Kind::kBadRange:
    case Kind::kTruncated:
    case Kind::kPastEnd:
    case Kind::kPending:
    case Kind::kMissing:
      if (call.called != EventKind::kReadCalled) return "which applies only to reads";
      return objection_to_read(e, call);
    case Kind::kNotVoting:
      if (call.called == EventKind::kReadCalled) return "which does not apply to reads";
      if (facts().replica(e.node).status != Status::kVoting) return "";
      return "but it was VOTING" + at_event(said_[e.node.value].status);
    case Kind::kNoQuorum:
    case Kind::kNotCaughtUp:
      return call.called == EventKind::kReadCalled ? "which does not apply to reads" : "";
  }
  return "which is not a documented reason";
}

std::string Refusals::objection_to_read(const Event& e, const Call& call) const {
  const ReplicaView& view = facts().replica(e.node);
  const Position at{e.word(2)};
  const bool within = at >= call.range.first && at <= call.range.last;
  switch (static_cast<Kind>(e.word(1))) {
    case Kind::kBadRange:
      return call.range.last < call.range.first ? "" : "but the range is valid";
    case Kind::kTruncated:
      // The error "truncated" is justified (an empty text) below the node's first position, and
      // also below any chosen truncation, because a read may find the truncation on the disk before
      // the node has moved its first position.
      return at < view.begin || at < facts().chosen().truncated() ? "" : "but it is not truncated";
    case Kind::kPastEnd:
      return view.learned.contains(at) ? learned_text(e.node, at) : "";
    case Kind::kPending:
    case Kind::kMissing:
      if (!within) return "which was not asked for";
      return view.truncated_or_learned(at) ? learned_text(e.node, at) : "";
    case Kind::kNotVoting:
    case Kind::kNoQuorum:
    case Kind::kNotCaughtUp:
      break;
  }
  return "which does not apply to reads";
}

}  // namespace holdfast::properties
