#include "storage/learned_state.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast::storage {

LearnedState::LearnedState(std::size_t key_positions, StoreSummary summary)
    : state_(std::move(summary)),
      keys_(key_positions) {
  keys_.restore(std::exchange(state_.keys, {}), state_.keys_from);
}

void LearnedState::raise_begin(const Action& action, Position begin) {
  const std::optional<Position> made_at =
      action.value->type == ValueType::kTruncate ? action.position : action.value->begin_at;
  Begin& known = state_.begin;
  // Several records may truncate the log to the same `begin`.  Among the ones that know the
  // position of the TRUNCATE entry (`made_at`), the record at the lowest position is used.  This
  // makes the result independent of the order of the calls, in which votes can come late.  A
  // repair may write that record again.
  const bool same = begin == known.position && made_at;
  if (begin > known.position ||
      (same && (!known.made_at || action.position <= state_.begin_from))) {
    known = {begin, made_at};
    state_.begin_from = action.position;
  }
  if (begin > Position{0}) state_.learned.remove({0}, begin.previous());
}

void LearnedState::add(const RecordRun& run) {
  const Action& action = run.first;
  HOLDFAST_REQUIRE(action.value.has_value(), action.position);
  const Value& value = *action.value;
  const auto known = state_.learned.first_from(action.position);
  if (action.position >= begin().position && (!known || *known > run.last())) {
    state_.learned.add(action.position, run.last());
    run.add_keys_to(keys_);
  } else if (run.encoded) {
    for (Action& record : run.records())
      add(std::move(record));
  }
  state_.filled.note(action);
  run.add_stamp_to(state_.last_stamp);
  if (value.type == ValueType::kAppend) return;
  // `last_stamp` holds the time and cumulative size of the newest entry.  It is cleared if a
  // tombstone (a NOP that stands for a truncated prefix) replaces that entry.
  if (value.tombstone && state_.last_stamp.position == action.position) state_.last_stamp = {};
  if (const auto begin = begin_from(action)) raise_begin(action, *begin);
}

// Truncated positions are left out, so that the summary does not depend on which of their records
// have been deleted yet.
StoreSummary LearnedState::summary() const {
  StoreSummary summary = state_;
  summary.keys = keys_.spans(begin().position);
  summary.keys_from = keys_.complete_from();
  if (begin().position > Position{0})
    summary.filled.positions.remove({0}, begin().position.previous());
  if (summary.last_stamp.position.next() < begin().position) summary.last_stamp = {};
  return summary;
}

}  // namespace holdfast::storage
