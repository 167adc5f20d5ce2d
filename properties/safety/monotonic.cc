#include "properties/safety/monotonic.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/model/text.h"

#include "properties/facts/claim.h"

namespace holdfast::properties {
namespace {

Incarnations::Entry known_of(const Event& e) {
  return {.member = {static_cast<std::uint8_t>(e.word(0))},
          .registered = {static_cast<std::uint16_t>(e.word(1))},
          .voted = {static_cast<std::uint16_t>(e.word(2))}};
}

}  // namespace

Monotonic::Monotonic(const JudgeContext& context)
    : Judge(kMonotonic,
            {EventKind::kRestored,
             EventKind::kRestoredLearned,
             EventKind::kRestoredLost,
             EventKind::kRestoredAction,
             EventKind::kPromised,
             EventKind::kAccepted,
             EventKind::kBegin,
             EventKind::kStatus,
             EventKind::kKnown,
             EventKind::kVouched,
             EventKind::kRegistered,
             EventKind::kElecting,
             EventKind::kElected,
             EventKind::kProposed,
             EventKind::kOlderCopy},
            context) {}

std::string Monotonic::lost_text(const Record& record, Ballot performed) {
  if (performed < record.performed) {
    return fmt::format(
        "the vote of ballot {} was sent{}", show(record.performed), at_event(record.performed_seq));
  }
  return fmt::format("promise {} was sent{}", show(record.promised), at_event(record.promised_seq));
}

void Monotonic::note_vouched(const Event& e, NodeDisk& d) {
  const Incarnations::Entry said = known_of(e);
  Vouched& seq = d.vouched_seq[said.member];
  if (said.registered > d.vouched.of(said.member)) seq.registered = e.seq;
  if (said.voted > d.vouched.voted(said.member)) seq.voted = e.seq;
  d.vouched.raise(said);
}

void Monotonic::note_voted(const Event& e, NodeDisk& d) {
  d.voted = true;
  d.voted_seq = e.seq;
}

void Monotonic::note_round(const Event& e, NodeDisk& d, Ballot ballot) {
  if (ballot.round() <= d.round) return;
  d.round = ballot.round();
  d.round_seq = e.seq;
}

Monotonic::NodeDisk& Monotonic::disk(NodeId node) {
  auto& d = disks_[node.value];
  if (!d) d = std::make_unique<NodeDisk>();
  return *d;
}

void Monotonic::on_event(const Event& e) {
  NodeDisk& d = disk(e.node);
  if (e.kind == EventKind::kAccepted) {
    if (d.restoring) opened(e.node, d);
    accepted(e, d);
  } else if (e.kind == EventKind::kRestored) {
    restored(e, d);
  } else if (e.kind == EventKind::kRestoredLearned || e.kind == EventKind::kRestoredLost) {
    // A lost position is a chosen one whose record damage has destroyed.  The member still knows
    // that it is chosen, so it counts as learned here.
    d.found_learned.add({e.word(0)}, {e.word(1)});
  } else if (e.kind == EventKind::kKnown && d.restoring) {
    d.found_known.raise(known_of(e));
  } else if (e.kind == EventKind::kRestoredAction) {
    restored_action(e, d);
  } else {
    if (d.restoring) opened(e.node, d);
    live(e, d);
  }
}

void Monotonic::live(const Event& e, NodeDisk& d) {
  if (e.kind == EventKind::kPromised) {
    promised(e, d);
  } else if (e.kind == EventKind::kVouched) {
    note_vouched(e, d);
  } else if (e.kind == EventKind::kRegistered) {
    const Interval range{{e.word(1)}, {e.word(2)}};
    d.missed = range.first <= range.last ? std::optional(range) : std::nullopt;
    d.missed_seq = e.seq;
  } else if (e.kind == EventKind::kStatus) {
    d.voted = static_cast<Status>(e.word(0)) == Status::kVoting;
    d.voted_seq = e.seq;
  } else if (e.kind == EventKind::kBegin) {
    d.records.drop_below({e.word(0)});
    d.begin = std::max(d.begin, Position{e.word(0)});
  } else if (e.kind == EventKind::kProposed) {
    proposed(e, d);
  } else if (e.kind == EventKind::kOlderCopy) {
    // The member has concluded that its data directory is an outdated copy, which is a violation if
    // the disk has lost nothing.  The check applies only if the event names the member's own
    // incarnation (disk generation), because a higher one may belong to a former machine with its
    // id.
    const ReplicaView& view = facts().replica(e.node);
    if (!view.may_be_copy && view.incarnation.value == e.word(1)) {
      violated(e, "the member treats its directory as an old copy, but its disk has lost nothing");
    }
  } else if (e.kind != EventKind::kKnown) {
    electing(e, d);
  }
}

void Monotonic::on_crash(NodeId node) {
  if (disks_[node.value] && disks_[node.value]->restoring) opened(node, *disks_[node.value]);
}

void Monotonic::on_wipe(NodeId node) {
  disks_[node.value].reset();
}

void Monotonic::forget_below(Position p) {
  proposals_.drop_below(p);
}

void Monotonic::finish() {
  for (std::size_t id = 0; id < disks_.size(); ++id) {
    const NodeId node{static_cast<std::uint8_t>(id)};
    if (disks_[id] && disks_[id]->restoring) opened(node, *disks_[id]);
  }
}

void Monotonic::restored(const Event& e, NodeDisk& d) {
  if (d.restoring) opened(e.node, d);
  const Restoration found = Restoration::of(e);
  d.restoring = true;
  ++d.starts;
  d.start_seq = e.seq;
  d.begin = found.begin;
  d.found_learned = IntervalSet();
  d.found_known = Incarnations();
  if (found.promised < d.promised) {
    violated(e,
             fmt::format("the directory holds the promise {}, but {} was sent{}",
                         show(found.promised),
                         show(d.promised),
                         at_event(d.promised_seq)));
  }
  if (found.rounds < d.round) {
    violated(e,
             fmt::format("the directory reserves rounds up to {}, but round {} was used{}",
                         found.rounds,
                         d.round,
                         at_event(d.round_seq)));
  }
  if (d.voted && found.status != Status::kVoting) {
    violated(e,
             fmt::format("the directory's status is {}, but the member was voting{}",
                         status_name(found.status),
                         at_event(d.voted_seq)));
  }
  if (found.status != Status::kVoting) d.missed.reset();
  if (found.promised > d.promised) d.promised_seq = e.seq;
  d.promised = std::max(d.promised, found.promised);
}

void Monotonic::restored_action(const Event& e, NodeDisk& d) {
  const Position p{e.word(0)};
  const Ballot promised{e.word(1)};
  const Ballot performed{e.word(2)};
  const std::uint64_t digest = e.word(4);
  Record& record = d.records.at(p);
  record.seen = d.starts;
  if (promised < record.promised || performed < record.performed) {
    violated(e,
             fmt::format("position {}: the directory holds promise {} and vote {}, but {}",
                         p.value,
                         show(promised),
                         show(performed),
                         lost_text(record, performed)));
  } else if (performed == record.performed && performed.value != 0 && digest != record.digest) {
    violated(e,
             fmt::format("position {}: the directory holds {:016x} at ballot {}, but ACCEPT was "
                         "sent for {:016x}{}",
                         p.value,
                         digest,
                         show(performed),
                         record.digest,
                         at_event(record.performed_seq)));
  }
  if (std::max(promised, performed) > record.promised) record.promised_seq = e.seq;
  if (performed > record.performed) record.performed_seq = e.seq;
  record.promised = std::max({record.promised, promised, performed});
  if (performed >= record.performed) {
    record.performed = performed;
    record.digest = digest;
  }
}

void Monotonic::opened(NodeId node, NodeDisk& d) {
  d.restoring = false;
  check_records(node, d);
  check_learned(node, d);
  check_vouched(node, d);
  check_missed(node, d);
  d.learned = std::move(d.found_learned);
  d.learned_seq = d.start_seq;
  d.found_learned = IntervalSet();
  d.records.drop_below(d.begin);
}

void Monotonic::check_records(NodeId node, NodeDisk& d) {
  d.records.for_each([&](Position p, Record& record) {
    if (record.empty() || p < d.begin || record.seen == d.starts) return;
    if (d.found_learned.contains(p)) return;
    violated(node,
             fmt::format("position {}: the directory has no record, but {}",
                         p.value,
                         lost_text(record, Ballot{})));
  });
}

void Monotonic::check_learned(NodeId node, const NodeDisk& d) {
  for (const Interval& before : d.learned.list()) {
    if (before.last < d.begin) continue;
    const auto gaps = d.found_learned.absent(std::max(before.first, d.begin), before.last, 1);
    if (gaps.empty()) continue;
    violated(node,
             fmt::format("position {}: the directory does not say learned, but did at an earlier "
                         "start,{}",
                         gaps.front().first.value,
                         at_event(d.learned_seq)));
    return;
  }
}

void Monotonic::check_missed(NodeId node, const NodeDisk& d) {
  if (!d.missed || d.missed->last < d.begin) return;
  const Position from = std::max(d.missed->first, d.begin);
  const auto is_there = [&](Position p) {
    const Record* const record = d.records.find(p);
    return d.found_learned.contains(p) || (record != nullptr && record->seen == d.starts);
  };
  for (Position p = from; p <= d.missed->last; p = p.next()) {
    if (is_there(p)) continue;
    violated(
        node,
        fmt::format("position {}: the directory says VOTING, but lacks an entry that the member "
                    "had to learn before voting, as it reported{}",
                    p.value,
                    at_event(d.missed_seq)));
    return;
  }
}

void Monotonic::check_vouched(NodeId node, const NodeDisk& d) {
  const auto check =
      [&](NodeId member, Incarnation found, Incarnation said, const char* what, std::uint64_t seq) {
        if (found >= said) return;
        violated(
            node,
            fmt::format(
                "the directory knows that incarnation {} of member {} {}, but {} was reported{}",
                found.value,
                member.value,
                what,
                said.value,
                at_event(seq)));
      };
  for (const auto& [member, registered, voted] : d.vouched.list()) {
    const Vouched& seq = d.vouched_seq.at(member);
    check(member, d.found_known.of(member), registered, "is registered", seq.registered);
    check(member, d.found_known.voted(member), voted, "was about to vote", seq.voted);
  }
}

void Monotonic::promised(const Event& e, NodeDisk& d) {
  note_voted(e, d);
  const Ballot ballot{e.word(1)};
  if (e.word(0) != kNoPosition) return promised_position(e, d, {e.word(0)}, ballot);
  if (ballot < d.promised) {
    violated(e,
             fmt::format("promise {} is sent after promise {}{}",
                         show(ballot),
                         show(d.promised),
                         at_event(d.promised_seq)));
    return;
  }
  d.promised = ballot;
  d.promised_seq = e.seq;
  d.promised_ns = e.time_ns;
}

void Monotonic::promised_position(const Event& e, NodeDisk& d, Position p, Ballot ballot) {
  // A promise for a learned or truncated position is not checked, because the position is final and
  // the member answers without storing a promise.
  if (facts().replica(e.node).truncated_or_learned(p)) return;
  Record& record = d.records.at(p);
  if (ballot < record.promised) {
    violated(e,
             fmt::format("position {}: promise {} is sent after promise {}{}",
                         p.value,
                         show(ballot),
                         show(record.promised),
                         at_event(record.promised_seq)));
    return;
  }
  // If the member has stored nothing for this position, the ballot must not be below its earlier
  // promise for all positions.  A promise with the same time does not count as earlier, because one
  // event handler may emit its events in any order.
  if (record.empty() && ballot < d.promised && d.promised_ns < e.time_ns) {
    violated(e,
             fmt::format("position {}: promise {} is sent, below the implicit promise {} made{}",
                         p.value,
                         show(ballot),
                         show(d.promised),
                         at_event(d.promised_seq)));
  }
  record.promised = ballot;
  record.promised_seq = e.seq;
  record.promised_ns = e.time_ns;
}

void Monotonic::accepted(const Event& e, NodeDisk& d) {
  note_voted(e, d);
  const Vote vote = Vote::of(e);
  // A vote at a learned or truncated position is not checked, because the member answers a repeated
  // write there without storing a vote.
  if (facts().replica(e.node).truncated_or_learned(vote.position)) return;
  Record& record = d.records.at(vote.position);
  const Ballot promised = record.empty() ? d.promised : record.promised;
  const std::int64_t promised_ns = record.empty() ? d.promised_ns : record.promised_ns;
  if (vote.ballot < promised && promised_ns < e.time_ns) {
    violated(
        e,
        fmt::format("position {}: ACCEPT is sent for {} at ballot {}, below the promise {} made{}",
                    vote.position.value,
                    show(vote.value),
                    show(vote.ballot),
                    show(promised),
                    at_event(record.empty() ? d.promised_seq : record.promised_seq)));
  }
  if (vote.ballot == record.performed && vote.value.digest != record.digest) {
    violated(e,
             fmt::format("position {}: ACCEPT is sent for {} at ballot {}, as it was for {:016x}{}",
                         vote.position.value,
                         show(vote.value),
                         show(vote.ballot),
                         record.digest,
                         at_event(record.performed_seq)));
  }
  if (vote.ballot > record.promised) {
    record.promised = vote.ballot;
    record.promised_seq = e.seq;
    record.promised_ns = e.time_ns;
  }
  if (vote.ballot > record.performed) record.performed_seq = e.seq;
  if (vote.ballot >= record.performed) {
    record.performed = vote.ballot;
    record.digest = vote.value.digest;
  }
}

void Monotonic::proposed(const Event& e, NodeDisk& d) {
  const Vote vote = Vote::of(e);
  note_round(e, d, vote.ballot);
  const Proposal proposal{
      .ballot = vote.ballot, .digest = vote.value.digest, .by = e.node, .seq = e.seq};
  Proposals& proposals = proposals_.at(vote.position);
  if (proposals.first.ballot.value == 0) {
    proposals.first = proposal;
    return;
  }
  compare(e, proposals.first, vote);
  for (const Proposal& before : proposals.more)
    compare(e, before, vote);
  proposals.more.push_back(proposal);
}

void Monotonic::compare(const Event& e, const Proposal& before, const Vote& vote) {
  if (before.ballot != vote.ballot) return;
  if (before.digest == vote.value.digest && before.by == e.node) return;
  violated(e,
           fmt::format("position {}: {} is proposed at ballot {}, under which member {} proposed "
                       "{:016x}{}",
                       vote.position.value,
                       show(vote.value),
                       show(vote.ballot),
                       before.by.value,
                       before.digest,
                       at_event(before.seq)));
}

void Monotonic::electing(const Event& e, NodeDisk& d) {
  const Ballot ballot{e.word(0)};
  if (e.kind == EventKind::kElected) {
    note_round(e, d, ballot);
    return;
  }
  if (const Election* before = elections_.find(ballot.value)) {
    violated(e,
             fmt::format("elect() uses ballot {}, which an election of member {} used{}",
                         show(ballot),
                         before->by.value,
                         at_event(before->seq)));
  }
  elections_.at(ballot.value) = {.by = e.node, .seq = e.seq};
}

}  // namespace holdfast::properties
