#include "properties/liveness/no_holes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "properties/facts/claim.h"

namespace holdfast::properties {

NoHoles::NoHoles(const JudgeContext& context)
    : Judge(kNoHoles,
            {EventKind::kAppendCalled,
             EventKind::kReadCalled,
             EventKind::kReadEntry,
             EventKind::kReadReturned,
             EventKind::kCatchupReturned,
             EventKind::kBarrierReturned,
             EventKind::kAwaitReturned,
             EventKind::kBegin,
             EventKind::kRestored},
            context) {}

void NoHoles::on_event(const Event& e) {
  if (e.kind == EventKind::kAppendCalled) {
    keys_.at(e.word(1)) = {e.word(2), e.word(3)};
  } else if (e.kind == EventKind::kReadCalled) {
    called(e);
  } else if (e.kind == EventKind::kReadEntry) {
    entry(e);
  } else if (e.kind == EventKind::kReadReturned) {
    returned(e);
  } else if (e.kind == EventKind::kBegin || e.kind == EventKind::kRestored) {
    begin_seq_[e.node.value] = e.seq;
  } else {
    promised(e);
  }
}

void NoHoles::on_chosen(const Event& e, const Decision& decision) {
  std::uint64_t& seq = chosen_seq_.at(decision.position);
  if (seq == 0) seq = e.seq;
}

void NoHoles::forget_below(Position p) {
  chosen_seq_.drop_below(p);
}

std::string NoHoles::chosen_at(Position p) const {
  const std::uint64_t* seq = chosen_seq_.find(p);
  return at_event(seq == nullptr ? 0 : *seq);
}

void NoHoles::promised(const Event& e) {
  const OpResult result = OpResult::of(e);
  if (result.outcome != Outcome::kOk || result.position.value == kNoPosition) return;
  const ReplicaView& view = facts().replica(e.node);
  if (result.position < view.begin || e.node == facts().members().clients) return;
  if (view.learned.contains_all(view.begin, result.position)) return;
  violated(
      e,
      fmt::format("operation {} said that all up to position {} can be read, but the replica's "
                  "first unlearned position is {}",
                  result.op,
                  result.position.value,
                  view.learned.frontier().value));
}

void NoHoles::on_crash(NodeId node) {
  std::erase_if(reads_, [&](const Read& read) { return read.node == node; });
}

void NoHoles::called(const Event& e) {
  Position begin = facts().replica(e.node).begin;
  begin = std::max(begin, facts().chosen().forgotten());
  reads_.push_back(
      {.op = e.word(0),
       .name = e.bytes.empty() ? fmt::format("read {}", e.word(0))
                               : fmt::format("read {} ({})", e.word(0), e.bytes),
       .node = e.node,
       .range = {{e.word(1)}, {e.word(2)}},
       .begin = begin,
       .begin_seq = begin == facts().replica(e.node).begin ? begin_seq_[e.node.value] : 0,
       .entries = {}});
}

void NoHoles::entry(const Event& e) {
  const auto it = std::find_if(
      reads_.begin(), reads_.end(), [&](const Read& read) { return read.op == e.word(0); });
  if (it == reads_.end()) {
    violated(e, fmt::format("an entry for read {}, which is not under way", e.word(0)));
    return;
  }
  it->entries.push_back(
      {.position = {e.word(1)}, .digest = e.word(2), .fields = std::exchange(shown_, {})});
}

void NoHoles::returned(const Event& e) {
  const auto it = std::find_if(
      reads_.begin(), reads_.end(), [&](const Read& read) { return read.op == e.word(0); });
  if (it == reads_.end()) return;
  const Read read = std::move(*it);
  reads_.erase(it);
  if (static_cast<Outcome>(e.word(1)) != Outcome::kOk) return;
  const Interval range{{e.word(2)}, {e.word(3)}};
  if (range != read.range || range.last < range.first) {
    violated(e,
             fmt::format("{} of [{}, {}] succeeded with [{}, {}]",
                         read.name,
                         read.range.first.value,
                         read.range.last.value,
                         range.first.value,
                         range.last.value));
    return;
  }
  check(e, read);
}

void NoHoles::check(const Event& e, const Read& read) {
  if (read.range.first < read.begin) {
    violated(
        e,
        fmt::format("{} of [{}, {}] succeeded, but {} and below was truncated{}, before it was "
                    "called",
                    read.name,
                    read.range.first.value,
                    read.range.last.value,
                    read.begin.value - 1,
                    at_event(read.begin_seq)));
    return;
  }
  if (e.node != facts().members().clients) check_replica(e, read);
  check_entries(e, read);
}

void NoHoles::check_replica(const Event& e, const Read& read) {
  const ReplicaView& view = facts().replica(e.node);
  const Position first = std::max(read.range.first, view.begin);
  if (first > read.range.last || view.learned.contains_all(first, read.range.last)) return;
  violated(e,
           fmt::format("{} of [{}, {}] succeeded on a replica that has not learned all of it; "
                       "its first unlearned position is {}",
                       read.name,
                       read.range.first.value,
                       read.range.last.value,
                       view.learned.frontier().value));
}

void NoHoles::check_entries(const Event& e, const Read& read) {
  // `next` is the lowest position of the range that has not been checked yet.
  Position next = read.range.first;
  for (const Entry& entry : read.entries) {
    if (entry.position < next || entry.position > read.range.last) {
      violated(e,
               fmt::format("{} of [{}, {}]: an entry at position {} out of order or range",
                           read.name,
                           read.range.first.value,
                           read.range.last.value,
                           entry.position.value));
      return;
    }
    if (next < entry.position) check_gap(e, read, {next, entry.position.previous()});
    check_entry(e, read, entry);
    next = entry.position.next();
  }
  if (next <= read.range.last) check_gap(e, read, {next, read.range.last});
}

void NoHoles::check_gap(const Event& e, const Read& read, Interval gap) {
  for (Position p = gap.first; p <= gap.last; p = p.next()) {
    const ChosenSlot* slot = facts().chosen().find(p);
    if (slot != nullptr && slot->decided) {
      if (!slot->named || slot->value.type() != ValueType::kAppend) continue;
      violated(e,
               fmt::format("{} of [{}, {}] succeeded without position {}, where {} was chosen{}",
                           read.name,
                           read.range.first.value,
                           read.range.last.value,
                           p.value,
                           show(slot->value),
                           chosen_at(p)));
    } else {
      violated(e,
               fmt::format("{} of [{}, {}] succeeded, but nothing is chosen at position {}",
                           read.name,
                           read.range.first.value,
                           read.range.last.value,
                           p.value));
    }
    return;
  }
}

void NoHoles::check_entry(const Event& e, const Read& read, const Entry& entry) {
  const ChosenSlot* slot = facts().chosen().find(entry.position);
  if (slot != nullptr && slot->decided) {
    if (!slot->named) return;
    if (slot->value.type() == ValueType::kAppend && slot->value.digest == entry.digest) return;
  }
  const bool decided = slot != nullptr && slot->decided;
  violated(e,
           fmt::format("{} returned {:016x} at position {}, where {} was chosen{}{}",
                       read.name,
                       entry.digest,
                       entry.position.value,
                       decided ? show(slot->value) : "nothing",
                       chosen_at(entry.position),
                       decided ? difference(entry.fields, slot->value.digest) : ""));
}

std::string NoHoles::difference(const KeyedEntry& read, std::uint64_t digest) const {
  const IdempotencyKey* const key = keys_.find(digest);
  if (read.bytes == nullptr || key == nullptr) return "";
  const std::string bytes =
      Value::append(read.bytes, *key).digest() == digest
          ? "its bytes are right"
          : fmt::format("its {} bytes are not those that were appended", read.bytes->size());
  if (read.key == *key) return fmt::format("; its key is right, but {}", bytes);
  return fmt::format("; {}, and its key is {}:{} in place of {}:{}",
                     bytes,
                     read.key.client,
                     read.key.sequence,
                     key->client,
                     key->sequence);
}

}  // namespace holdfast::properties
