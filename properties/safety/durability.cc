#include "properties/safety/durability.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/model/action.h"

namespace holdfast::properties {

Durability::Durability(const JudgeContext& context)
    : Judge(kDurability,
            {EventKind::kAppendCalled,
             EventKind::kAppendReturned,
             EventKind::kTruncateCalled,
             EventKind::kTruncateReturned,
             EventKind::kLearned,
             EventKind::kChosen,
             EventKind::kStatus},
            context) {}

void Durability::on_event(const Event& e) {
  if (e.kind == EventKind::kLearned) {
    const Learning learning = Learning::of(e);
    compare(e, learning.position, learning.value);
  } else if (e.kind == EventKind::kChosen) {
    const Vote chosen = Vote::of(e);
    compare(e, chosen.position, chosen.value);
  } else if (e.kind == EventKind::kAppendCalled) {
    called_.at(e.word(0)) = e.word(1);
  } else if (e.kind == EventKind::kTruncateCalled) {
    called_.at(e.word(0)) = Value::truncate({e.word(1)}).digest();
  } else if (e.kind == EventKind::kStatus) {
    if (static_cast<Status>(e.word(0)) == Status::kVoting) set_aside_.erase(e.node);
  } else {
    acknowledged(e);
  }
}

void Durability::on_files_set_aside(NodeId node) {
  const ReplicaView& replica = facts().replica(node);
  DamagedFiles files{.disks_lost = replica.disks_lost};
  acks_.for_each([&](Position p, const Acknowledged& ack) {
    if (ack.known && replica.learned.contains(p)) files.learned.insert(p);
  });
  set_aside_.try_emplace(node, std::move(files));
}

void Durability::on_chosen(const Event& e, const Decision& decision) {
  compare(e, decision.position, decision.value);
}

void Durability::acknowledged(const Event& e) {
  const OpResult result = OpResult::of(e);
  const std::uint64_t* called = called_.find(result.op);
  const std::uint64_t digest = called != nullptr ? *called : 0;
  const bool known = called != nullptr;
  called_.erase(result.op);
  if (result.outcome != Outcome::kOk) return;
  if (!known) {
    violated(e, fmt::format("operation {} was acknowledged but never called", result.op));
    return;
  }
  const Position p = result.position;
  if (p < facts().chosen().forgotten()) return;
  if (!facts().chosen().chosen(p, digest)) {
    violated(e,
             fmt::format("operation {} ({:016x}) was acknowledged at position {}, where no quorum "
                         "had accepted it",
                         result.op,
                         digest,
                         p.value));
  }
  acks_.at(p) = {.known = true, .op = result.op, .digest = digest, .seq = e.seq};
}

void Durability::compare(const Event& e, Position p, ValueName value) {
  const Acknowledged* ack = acks_.find(p);
  if (ack == nullptr || !ack->known || ack->digest == value.digest) [[likely]]
    return;
  if (value.tombstone() && p < facts().chosen().truncated()) return;
  violated(e,
           fmt::format("position {}: {} here, but operation {} ({:016x}) was acknowledged there at "
                       "#{}",
                       p.value,
                       show(value),
                       ack->op,
                       ack->digest,
                       ack->seq));
}

void Durability::forget_below(Position p) {
  acks_.drop_below(p);
}

// Returns true if some member still holds the acknowledged entry at `p`: the member has learned it,
// or has voted for it and has lost no disk since.
bool Durability::survives(Position p, const Acknowledged& ack) const {
  const ChosenLog& log = facts().chosen();
  const ChosenSlot* slot = log.find(p);
  const auto& ids = facts().members().ids;
  for (const NodeId id : ids)
    if (facts().replica(id).learned.contains(p)) return true;
  for (const auto& [id, files] : set_aside_)
    if (files.learned.contains(p)) return true;
  if (destroyed_.contains(p)) return true;
  if (slot == nullptr) return false;
  const auto kept = [&](const Voter& voter) {
    const NodeId id = ids[voter.index];
    return facts().replica(id).disks_lost == voter.disks_lost ||
           (set_aside_.contains(id) && set_aside_.at(id).disks_lost == voter.disks_lost);
  };
  const auto holds = [&](const Tally& tally) {
    if (tally.value.digest != ack.digest) return false;
    if (!tally.lives.empty()) return std::ranges::any_of(tally.lives, kept);
    for (std::size_t i = 0; i < ids.size(); ++i)
      if (tally.voters.contains(i) && kept({.index = i})) return true;
    return false;
  };
  return slot->inherited || holds(slot->first) || std::ranges::any_of(slot->more, holds);
}

void Durability::finish() {
  const Position kept = facts().chosen().truncated();
  acks_.for_each([&](Position p, const Acknowledged& ack) {
    if (!ack.known || p < kept || survives(p, ack)) return;
    violated(NodeId{},
             fmt::format("position {}: operation {} ({:016x}), acknowledged at #{}, is on no "
                         "disk any more",
                         p.value,
                         ack.op,
                         ack.digest,
                         ack.seq));
  });
}

}  // namespace holdfast::properties
