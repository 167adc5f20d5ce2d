#include "properties/safety/truncation.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/model/action.h"

#include "properties/facts/claim.h"

namespace holdfast::properties {

Truncation::Truncation(const JudgeContext& context)
    : Judge(kTruncation,
            {EventKind::kRestored, EventKind::kBegin, EventKind::kLearned, EventKind::kAccepted},
            context) {}

void Truncation::on_event(const Event& e) {
  if (e.kind == EventKind::kLearned) {
    const Learning learning = Learning::of(e);
    check_kept(e, learning.position, learning.value);
  } else if (e.kind == EventKind::kAccepted) {
    const Vote vote = Vote::of(e);
    check_kept(e, vote.position, vote.value);
  } else if (e.kind == EventKind::kBegin) {
    moved(e, {e.word(0)}, e.word(1));
  } else {
    restored(e);
  }
}

void Truncation::on_wipe(NodeId node) {
  said_[node.value] = {};
}

void Truncation::restored(const Event& e) {
  const Position begin = Restoration::of(e).begin;
  if (facts().inherits(e.node)) {
    inherited_ = std::max(inherited_, begin);
    said_[e.node.value] = {.begin = begin, .time_ns = e.time_ns, .seq = e.seq};
    return;
  }
  moved(e, begin, e.word(3));
}

void Truncation::moved(const Event& e, Position begin, std::uint64_t begin_at) {
  Said& said = said_[e.node.value];
  if (begin < said.begin) {
    violated(e,
             fmt::format("begin moves back to {}, after {} was reported{}",
                         begin.value,
                         said.begin.value,
                         at_event(said.seq)));
    return;
  }
  if (begin > facts().chosen().truncated()) {
    violated(e,
             fmt::format("begin is {}, but the furthest chosen TRUNCATE keeps {} and above",
                         begin.value,
                         facts().chosen().truncated().value));
  }
  check_maker(e, begin, begin_at);
  if (begin > said.begin) said = {.begin = begin, .time_ns = e.time_ns, .seq = e.seq};
}

void Truncation::check_maker(const Event& e, Position begin, std::uint64_t begin_at) {
  if (begin_at == kNoPosition || begin <= inherited_) return;
  const Position maker{begin_at};
  if (maker < facts().chosen().forgotten()) return;
  if (facts().chosen().chosen(maker, Value::truncate(begin).digest())) return;
  violated(e,
           fmt::format("begin is {}, made by position {}, where no TRUNCATE to {} is chosen",
                       begin.value,
                       maker.value,
                       begin.value));
}

void Truncation::check_kept(const Event& e, Position p, ValueName value) {
  const Said& said = said_[e.node.value];
  if (p >= said.begin) [[likely]]
    return;
  // One record is allowed below the log's first position: the marker of the truncation (a
  // tombstone), which lies directly below it.
  if (value.tombstone() && p.next() == said.begin) return;
  // An event at the same instant as the truncation is no violation, because one event handler may
  // emit its events in any order.
  if (e.time_ns <= said.time_ns) return;
  violated(e,
           fmt::format("position {}: {} of {} after begin moved to {}{}",
                       p.value,
                       event_name(e.kind),
                       show(value),
                       said.begin.value,
                       at_event(said.seq)));
}

void Truncation::on_chosen(const Event& e, const Decision& decision) {
  if (decision.value.type() != ValueType::kTruncate) return;
  const auto to = facts().truncate_target(decision.value.digest);
  if (!to) return;
  const Position frontier = facts().chosen().frontier();
  if (*to <= decision.position && *to <= frontier) return;
  violated(
      e,
      fmt::format("the TRUNCATE to {} is chosen at position {}, while position {} is the first "
                  "that is not chosen",
                  to->value,
                  decision.position.value,
                  frontier.value));
}

}  // namespace holdfast::properties
