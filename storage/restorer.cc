#include "storage/restorer.h"

#include <algorithm>
#include <utility>

namespace holdfast::storage {
namespace {

// Checks the invariants on which a replica relies.  They must hold whatever the directory contains.
void check_invariants(const Restored& restored) {
  const Position begin = restored.begin.position;
  HOLDFAST_CHECK(restored.first.has_value() == restored.end.has_value());
  HOLDFAST_CHECK(restored.first <= restored.end, *restored.first, *restored.end);
  const auto lowest = restored.learned.first_from({});
  HOLDFAST_CHECK(!lowest || begin <= *lowest, *lowest, begin);
  HOLDFAST_CHECK(!restored.end || !restored.learned.first_from(restored.end->next()),
                 *restored.end);
  std::optional<Position> before;
  for (const Action& action : restored.unlearned) {
    HOLDFAST_CHECK(begin <= action.position && before < action.position, action.position, begin);
    HOLDFAST_CHECK(!action.learned && !restored.learned.contains(action.position), action.position);
    before = action.position;
  }
  for (const KeyedPosition& keyed : restored.keys)
    HOLDFAST_CHECK(restored.learned.contains(keyed.position), keyed.position);
}

}  // namespace

Restorer::Restorer(std::size_t key_positions, StoreSummary summary)
    : learned_below_(summary.learned_below),
      learned_(key_positions, std::move(summary)) {}

void Restorer::add(const StoredRecord& record) {
  if (const auto* const metadata = std::get_if<Metadata>(&record.other)) metadata_ = *metadata;
  if (const auto* const note = std::get_if<StoreNote>(&record.other)) {
    note_ = *note;
    take_mark(note->learned_below, note->count);
  }
  for (const Action& action : record.actions)
    add(action,
        action.position == record.positions.last ? record.mark
                                                 : RecordMark{.alone = record.mark.alone});
}

void Restorer::add(const Action& action, const RecordMark& mark) {
  HOLDFAST_REQUIRE(!restored_.end || *restored_.end < action.position, action.position);
  HOLDFAST_REQUIRE(action.value.has_value() || !action.learned, action.position);
  HOLDFAST_REQUIRE(!mark.alone || !action.learned, action.position);
  HOLDFAST_REQUIRE(mark.learned_below <= action.position.next(), action.position);
  if (!restored_.first) restored_.first = action.position;
  restored_.end = action.position;
  take_mark(mark.learned_below, mark.count);
  if (action.learned) {
    learned_.add(action);
  } else if (mark.alone) {
    restored_.unlearned.push_back(action);
  } else if (action.value && action.position < learned_below_) {
    Action learned = action;
    learned.learned = true;
    learned_.add(learned);
  } else {
    votes_.push_back(action);
  }
}

void Restorer::take_mark(Position learned_below, std::uint64_t count) {
  count_ = std::max(count_, count);
  if (learned_below <= learned_below_) return;
  learned_below_ = learned_below;
  for (Action& vote : votes_) {
    if (vote.position >= learned_below_) break;
    vote.learned = vote.value.has_value();
    if (vote.learned) learned_.add(vote);
  }
  std::erase_if(votes_, [](const Action& vote) { return vote.learned; });
}

Restored Restorer::take(Metadata metadata) const {
  StoreSummary summary = learned_.summary();
  Restored result = restored_;
  result.begin = summary.begin;
  result.learned = std::move(summary.learned);
  result.last_stamp = summary.last_stamp;
  result.filled = std::move(summary.filled.positions);
  result.keys = std::move(summary.keys);
  result.keys_from = summary.keys_from;
  result.unlearned.insert(result.unlearned.end(), votes_.begin(), votes_.end());
  std::ranges::sort(result.unlearned, {}, &Action::position);
  const Position begin = result.begin.position;
  if (begin > Position{0}) {
    result.learned.remove({0}, begin.previous());
    const auto kept = std::find_if(result.unlearned.begin(),
                                   result.unlearned.end(),
                                   [&](const Action& a) { return a.position >= begin; });
    result.unlearned.erase(result.unlearned.begin(), kept);
  }
  result.metadata = std::move(metadata);
  result.metadata.count = std::max(result.metadata.count, count_);
  if (note_) {
    result.metadata.watermarks = note_->watermarks;
    result.metadata.marks = note_->marks;
  }
  check_invariants(result);
  return result;
}

}  // namespace holdfast::storage
