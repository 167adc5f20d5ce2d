#include "properties/facts/facts.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "protocol/model/action.h"

namespace holdfast::properties {

namespace {

Electorate founders_of(const Members& members) {
  const std::size_t count = members.founders != 0 ? members.founders : members.ids.size();
  return {.members = ByteSet::below(count), .quorum = members.quorum};
}

ReplicaView& note_last(const Event& e, ReplicaView& view) {
  view.last_kind = e.kind;
  view.last_seq = e.seq;
  view.last_time_ns = e.time_ns;
  return view;
}

// Opens the call, and records the target of a truncation or the first position of a read.
std::optional<Decision> open_call(const Event& e, ReplicaView& view, auto& truncates, auto& reads) {
  if (e.kind == EventKind::kTruncateCalled)
    truncates.at(Value::truncate({e.word(1)}).digest()) = {e.word(1)};
  if (e.kind == EventKind::kReadCalled)
    reads.push_back({.op = e.word(0), .node = e.node, .from = {e.word(1)}});
  view.opened(e.word(0), e);
  return std::nullopt;
}

std::optional<Decision> close_call(const Event& e, ReplicaView& view, auto& reads) {
  if (e.kind == EventKind::kReadReturned)
    std::erase_if(reads, [&](const auto& read) { return read.op == e.word(0); });
  view.closed(e.word(0));
  return std::nullopt;
}

}  // namespace

Facts::Facts(Members members) : members_(std::move(members)), chosen_(founders_of(members_)) {
  const auto& ids = members_.ids;
  HOLDFAST_REQUIRE(!ids.empty() && ids.size() <= kNotMember, ids.size());
  HOLDFAST_REQUIRE(members_.quorum <= ids.size(), members_.quorum, ids.size());
  index_.fill(kNotMember);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    HOLDFAST_REQUIRE(i == 0 || ids[i - 1] < ids[i], ids[i]);
    index_[ids[i].value] = static_cast<std::uint8_t>(i);
  }
}

std::optional<std::size_t> Facts::member(NodeId node) const {
  const std::uint8_t index = index_[node.value];
  if (index == kNotMember) return std::nullopt;
  return index;
}

void Facts::on_boot(NodeId node) {
  views_[node.value].boot();
}

void Facts::on_crash(NodeId node) {
  views_[node.value].crash();
  std::erase_if(reads_, [&](const OpenRead& read) { return read.node == node; });
}

void Facts::on_wipe(NodeId node) {
  on_crash(node);
  views_[node.value].wipe();
}

std::optional<Decision> Facts::apply(const Event& e) {
  std::tie(seq_, time_ns_) = std::pair(e.seq, e.time_ns);
  ReplicaView& view = note_last(e, views_[e.node.value]);
  switch (e.kind) {
    case EventKind::kBooted:
    case EventKind::kStopped:
    case EventKind::kRefused:
    case EventKind::kCanvassing:
    case EventKind::kCanvassed:
    case EventKind::kHandedOver:
    case EventKind::kProposed:
    case EventKind::kChosen:
    case EventKind::kReadEntry:
    case EventKind::kReadRefused:
    case EventKind::kVouched:
    case EventKind::kRegistered:
    case EventKind::kSettled:
    case EventKind::kListening:
    case EventKind::kFeeding:
    case EventKind::kOlderCopy:
    case EventKind::kPassedLost:
    case EventKind::kAsked:
    case EventKind::kAnswered:
    case EventKind::kNoted:
    case EventKind::kMoment:
      return std::nullopt;
    case EventKind::kStatus:
    case EventKind::kKnown:
    case EventKind::kMembersChanged:
    case EventKind::kMembersStored:
      apply_life(e, view);
      return std::nullopt;
    case EventKind::kRestored:
    case EventKind::kRestoredLearned:
    case EventKind::kRestoredLost:
    case EventKind::kRestoredAction:
    case EventKind::kPromised:
    case EventKind::kAccepted:
    case EventKind::kLearned:
    case EventKind::kBegin:
      return apply_replica(e, view);
    case EventKind::kElecting:
    case EventKind::kElected:
    case EventKind::kElectionLost:
    case EventKind::kSteppedDown:
    case EventKind::kCatchingUp:
    case EventKind::kCaughtUp:
      apply_proposer(e, view);
      return std::nullopt;
    case EventKind::kTruncateCalled:
    case EventKind::kReadCalled:
    case EventKind::kAppendCalled:
    case EventKind::kElectCalled:
    case EventKind::kCatchupCalled:
    case EventKind::kBarrierCalled:
    case EventKind::kAwaitCalled:
      return open_call(e, view, truncates_, reads_);
    case EventKind::kReadReturned:
    case EventKind::kAppendReturned:
    case EventKind::kTruncateReturned:
    case EventKind::kElectReturned:
    case EventKind::kCatchupReturned:
    case EventKind::kBarrierReturned:
    case EventKind::kAwaitReturned:
      return close_call(e, view, reads_);
  }
  HOLDFAST_UNREACHABLE("event kind");
}

std::optional<Decision> Facts::apply_replica(const Event& e, ReplicaView& view) {
  if (e.kind == EventKind::kAccepted) {
    view.status = Status::kVoting;
    return apply_vote(Vote::of(e), e.node);
  }
  if (e.kind == EventKind::kLearned) {
    apply_learned(Learning::of(e), view);
  } else if (e.kind == EventKind::kPromised) {
    view.status = Status::kVoting;
  } else if (e.kind == EventKind::kBegin) {
    view.begin_moved({e.word(0)});
  } else {
    apply_restored(e, view);
  }
  return std::nullopt;
}

void Facts::apply_life(const Event& e, ReplicaView& view) {
  if (e.kind == EventKind::kMembersChanged) return apply_list(e, view);
  if (e.kind == EventKind::kMembersStored) {
    view.stored_version = std::max(view.stored_version, e.word(0));
    return;
  }
  if (e.kind == EventKind::kStatus) {
    view.status = static_cast<Status>(e.word(0));
    view.may_be_copy = false;
    view.incarnation = {static_cast<std::uint16_t>(e.word(1))};
    return;
  }
  const auto index = member({static_cast<std::uint8_t>(e.word(0))});
  if (!index) return;
  // The vector is copied, because earlier votes share the old one and must not see the change.
  auto known = view.known ? std::make_shared<std::vector<Incarnation>>(*view.known)
                          : std::make_shared<std::vector<Incarnation>>(members_.ids.size());
  (*known)[*index] = std::max((*known)[*index], Incarnation{static_cast<std::uint16_t>(e.word(1))});
  view.known = std::move(known);
}

void Facts::apply_list(const Event& e, ReplicaView& view) {
  Electorate list{.members = {}, .quorum = 0, .digest = e.word(1)};
  std::size_t count = 0;
  for (std::size_t id = 1; id < index_.size(); ++id) {
    if ((e.word(2 + id / 64) >> id % 64 & 1) == 0) continue;
    ++count;
    if (index_[id] != kNotMember) list.members = list.members | ByteSet::of(index_[id]);
  }
  list.quorum = count / 2 + 1;
  view.version = e.word(0);
  // A list that a node reports at the moment when it reads its disk comes from that disk, so it
  // counts as stored.  There need not have been an event that said so: the disk could be a copy, or
  // the member could have been killed just after the sync.
  if (std::exchange(view.restored_at_ns, std::nullopt) == e.time_ns)
    view.stored_version = view.version;
  maybe(chosen_.add_list(view.version, list));
}

Voter Facts::voter(NodeId node) const {
  const std::uint8_t index = index_[node.value];
  HOLDFAST_REQUIRE(index != kNotMember, node);
  const ReplicaView& view = views_[node.value];
  return {.index = index,
          .incarnation = view.incarnation,
          .known = view.known,
          .disks_lost = view.disks_lost,
          .version = view.version};
}

std::optional<Decision> Facts::apply_vote(const Vote& vote, NodeId node) {
  const std::uint8_t index = index_[node.value];
  if (index == kNotMember || vote.position < chosen_.forgotten()) return std::nullopt;
  auto decision = chosen_.vote(vote, voter(node));
  if (decision && vote.value.type() == ValueType::kTruncate) {
    if (const Position* to = truncates_.find(vote.value.digest)) chosen_.truncated_to(*to);
  }
  return decision;
}

void Facts::apply_learned(const Learning& learning, ReplicaView& view) {
  view.learned.add(learning.position);
  if (learning.position < chosen_.forgotten() || learning.value.tombstone()) return;
  const bool truncate = learning.value.type() == ValueType::kTruncate;
  if (truncate) truncates_.at(learning.value.digest) = learning.truncate_to;
  const ChosenSlot* slot = chosen_.find(learning.position);
  if (slot == nullptr || !slot->decided) return;
  if (slot->inherited && !slot->named) chosen_.name(learning.position, learning.value);
  if (truncate && chosen_.chosen(learning.position, learning.value.digest)) {
    chosen_.truncated_to(learning.truncate_to);
  }
}

void Facts::apply_restored(const Event& e, ReplicaView& view) {
  if (e.kind == EventKind::kRestored) {
    const Restoration restored = Restoration::of(e);
    ++view.restores;
    view.restored_at_ns = e.time_ns;
    view.may_be_copy = view.may_be_copy && restored.status == Status::kVoting;
    view.status = view.may_be_copy ? Status::kRecovering : restored.status;
    // The incarnation (the generation of the member's disk) is taken from what the member found on
    // its disk, because it may have been killed after it stored a new one but before it emitted an
    // event.
    view.incarnation = restored.incarnation;
    if (inherits(view)) chosen_.inherit_begin(restored.begin);
    view.begin_moved(restored.begin);
  } else if (e.kind == EventKind::kRestoredLearned) {
    const Interval interval{{e.word(0)}, {e.word(1)}};
    HOLDFAST_REQUIRE(interval.first <= interval.last, interval.first, interval.last);
    view.learned.add(interval.first, interval.last);
    if (!inherits(view)) return;
    for (Position p = interval.first; p <= interval.last; p = p.next())
      chosen_.inherit(p);
  } else if (e.kind == EventKind::kRestoredAction) {
    apply_restored_action(e, view);
  }
}

// A record in a directory that existed before the run counts as a vote that was cast earlier.
void Facts::apply_restored_action(const Event& e, const ReplicaView& view) {
  const Ballot performed{e.word(2)};
  if (!inherits(view) || performed.value == 0) return;
  if (!member(e.node)) return;
  chosen_.vote({.position = {e.word(0)},
                .ballot = performed,
                .value = {.flags = e.word(3), .digest = e.word(4)}},
               voter(e.node));
}

void Facts::apply_proposer(const Event& e, ReplicaView& view) {
  if (e.kind == EventKind::kElecting) {
    view.electing = Ballot{e.word(0)};
    view.elected.reset();
  } else if (e.kind == EventKind::kElected) {
    view.electing.reset();
    view.elected = Ballot{e.word(0)};
  } else if (e.kind == EventKind::kElectionLost) {
    view.electing.reset();
  } else if (e.kind == EventKind::kSteppedDown) {
    view.elected.reset();
  } else if (e.kind == EventKind::kCatchingUp) {
    view.catching_up = Interval{{e.word(0)}, {e.word(1)}};
  } else {
    view.catching_up.reset();
  }
}

std::optional<Position> Facts::truncate_target(std::uint64_t digest) const {
  const Position* to = truncates_.find(digest);
  if (to == nullptr) return std::nullopt;
  return *to;
}

Position Facts::needed_from() const {
  Position needed = Position::max();
  for (const NodeId id : members_.ids) {
    const ReplicaView& view = views_[id.value];
    // A member that has lost its disk reports 0 as its first position (`begin`) again.  It is
    // skipped, because the judges could otherwise never free their data about old positions.
    if (view.disks_lost > 0 && (view.begin.value == 0 || view.begin < chosen_.forgotten()))
      continue;
    needed = std::min(needed, view.begin);
  }
  for (const OpenRead& read : reads_)
    needed = std::min(needed, read.from);
  return std::max(std::min(needed, chosen_.truncated()), chosen_.forgotten());
}

}  // namespace holdfast::properties
