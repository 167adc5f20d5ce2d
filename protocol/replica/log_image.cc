#include "protocol/replica/log_image.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast {

void LogImage::restore(Restored restored) {
  metadata_ = std::move(restored.metadata);
  begin_ = restored.begin;
  end_ = restored.end;
  // A TRUNCATE record written by Mesos may move the log's first position (`begin`) past the record
  // itself.  All positions below `begin` are decided, so the log's end is raised to begin - 1.
  if (begin_.position > Position{0}) raise_end(begin_.position.previous());
  HOLDFAST_CHECK(begin_.position == Position{0} || end_->next() >= begin_.position,
                 begin_.position);
  learned_ = std::move(restored.learned);
  for (const Interval& lost : metadata_.lost.list()) {
    for (const Interval& still : missing(lost.first, lost.last, SIZE_MAX))
      lost_.add(still.first, still.last);
    raise_end(lost.last);
  }
  last_stamp_ = restored.last_stamp;
  filled_.positions = std::move(restored.filled);
  const std::uint64_t end = voting_end().value;
  const Position least{end - std::min(end, Restored::kKeyPositionsMax - 1)};
  keys_.restore(restored.keys, restored.keys_from.value_or(least));
  for (Action& action : restored.unlearned) {
    HOLDFAST_CHECK(!action.learned && action.position >= begin_.position, action.position);
    entries_.set(std::move(action));
  }
}

Position LogImage::first_missing(Position from) const {
  return learned_.first_absent(std::max(from, begin_.position));
}

std::vector<Interval> LogImage::missing(Position from, Position to, std::size_t limit) const {
  from = std::max(from, begin_.position);
  if (from > to) return {};
  return learned_.absent(from, to, limit);
}

bool LogImage::pass_lost() {
  const auto next = lost_.first_from(passed_below_);
  if (!next || !learned_.contains(last_stamp_.position) || *next > last_stamp_.position)
    return false;
  passed_below_ = last_stamp_.position;
  return true;
}

Position LogImage::first_needed(Position from) const {
  Position p = first_missing(from);
  while (is_passed(p))
    p = first_missing(lost_.run_end(p)->next());
  return p;
}

std::vector<Interval> LogImage::needed(Position to, std::size_t limit) const {
  std::vector<Interval> gaps;
  for (Position p = first_needed(); p <= to && gaps.size() < limit;) {
    Interval gap = missing(p, to, 1).front();
    if (const auto lost = lost_.first_from(p); lost && is_passed(*lost))
      gap.last = std::min(gap.last, lost->previous());
    gaps.push_back(gap);
    p = first_needed(gap.last.next());
  }
  return gaps;
}

std::optional<Action> LogImage::find(Position p) const {
  const RecordRun* const run = entries_.find(p);
  if (run == nullptr) return std::nullopt;
  return run->first.position == p ? run->first : in_memory(p, p).front();
}

std::vector<Action> LogImage::in_memory(Position from, Position to) const {
  std::vector<Action> actions;
  entries_.for_each(from, to, [&](const RecordRun& run) { run.copy_to(actions, from, to); });
  return actions;
}

bool LogImage::is_uniform(Position first, const EncodedRunPtr& run) const {
  const Position last = run->last.position;
  if (const RecordRun* const own = entries_.find(first, last))
    return have_same_entries(own->encoded, run);
  const auto lacks_all = [&](const IntervalSet& set) {
    return set.first_from(first).value_or(last.next()) > last;
  };
  return first >= begin_.position && lacks_all(learned_) && lacks_all(lost_);
}

bool LogImage::learned_on_disk(Position from, Position to) const {
  for (auto p = learned_.first_from(from); p && *p <= to;) {
    const RecordRun* const run = entries_.find(*p);
    if (run == nullptr) return true;
    p = learned_.first_from(run->last().next());
  }
  return false;
}

std::vector<Interval> LogImage::learned_within(Position from, Position to) const {
  std::vector<Interval> runs;
  for (auto p = learned_.first_from(from); p && *p <= to;
       p = learned_.first_from(runs.back().last.next()))
    runs.push_back({*p, std::min(to, *learned_.run_end(*p))});
  return runs;
}

AcceptorView LogImage::view(std::optional<Position> p) const {
  AcceptorView view{.status = metadata_.status,
                    .promised = metadata_.promised,
                    .settled = metadata_.settled.ballot,
                    .begin = begin_,
                    .end = voting_end(),
                    .action = std::nullopt};
  if (p && *p >= begin_.position) {
    HOLDFAST_REQUIRE(!on_disk_only(*p), *p);
    view.action = find(*p);
    view.is_lost = lost_.contains(*p);
  }
  return view;
}

void LogImage::put(const RecordRun& run) {
  const Action& record = run.first;
  HOLDFAST_REQUIRE(!record.learned && record.position >= begin_.position, record.position);
  entries_.for_each(record.position, run.last(), [&](const RecordRun& before) {
    HOLDFAST_CHECK(before.first.promised <= record.promised, record.position);
  });
  set(run);
}

void LogImage::learn(const RecordRun& run) {
  const Action& action = run.first;
  HOLDFAST_REQUIRE(action.learned && action.value && action.position >= begin_.position);
  set(run);
  learned_.add(action.position, run.last());
  if (!lost_.empty()) lost_.remove(action.position, run.last());
  filled_.note(action);
  run.add_stamp_to(last_stamp_);
  run.add_keys_to(keys_);
}

void LogImage::set(const RecordRun& run) {
  const auto learned = learned_.first_from(run.first.position);
  HOLDFAST_CHECK(!learned || *learned > run.last(), run.first.position);
  entries_.set(run);
  raise_end(run.last());
}

void LogImage::raise_end(Position p) {
  if (!end_ || *end_ < p) end_ = p;
}

bool LogImage::overtaken(Position p, Ballot ballot) const {
  if (begin_.position > p.next() || learned_.first_from(p.next())) return true;
  if (lost_.first_from(p.next())) return true;
  bool is_promised = false;
  entries_.for_each(p.next(), Position::max(), [&](const RecordRun& run) {
    is_promised = is_promised || run.first.promised > ballot;
  });
  return is_promised;
}

std::vector<RecordRun> LogImage::accepted_at(Ballot ballot, Position upto) const {
  std::vector<RecordRun> votes;
  for (const Interval& gap : missing({}, upto, SIZE_MAX)) {
    entries_.for_each(gap.first, gap.last, [&](const RecordRun& run) {
      const Action& action = run.first;
      if (!action.learned && action.value && action.performed == ballot) votes.push_back(run);
    });
  }
  return votes;
}

void LogImage::became_durable(const RecordRun& run) {
  if (!run.first.learned) return;
  entries_.for_each(run.first.position, run.last(), [&](const RecordRun& own) {
    if (!own.first.learned || cached_.contains(own.last())) return;
    cached_.add(own.first.position, own.last());
    cached_positions_.add(own.count());
    cached_bytes_.add(own.size());
  });
  while (!cached_positions_.has_room_for(0) || !cached_bytes_.has_room_for(0)) {
    const RecordRun& lowest = *entries_.find(*cached_.first_from({}));
    drop_cached(lowest.first.position, lowest.last());
  }
}

// Requires: the range has only whole runs.
void LogImage::drop_cached(Position from, Position to) {
  entries_.for_each(from, to, [&](const RecordRun& run) {
    if (!cached_.contains(run.last())) return;
    cached_positions_.remove(run.count());
    cached_bytes_.remove(run.size());
  });
  cached_.remove(from, to);
  entries_.erase(from, to);
}

void LogImage::move_begin(const Begin& begin) {
  HOLDFAST_REQUIRE(begin.position > begin_.position, begin.position, begin_.position);
  filled_.positions.remove({0}, begin.position.previous());
  begin_ = begin;
  if (begin.position > Position{0}) {
    learned_.remove(Position{0}, begin.position.previous());
    lost_.remove(Position{0}, begin.position.previous());
    raise_end(begin.position.previous());
  }
  HOLDFAST_CHECK(end_ && end_->next() >= begin.position, begin.position);
  const RecordRun* const cut = entries_.find(begin.position);
  if (cut != nullptr && cut->first.position < begin.position)
    entries_.dissolve(begin.position, begin.position);
  drop_cached({}, begin.position.previous());
}

void LogImage::check_state() const {
  entries_.check_state();
  keys_.check_state();
  std::uint64_t cached = 0;
  std::size_t bytes = 0;
  entries_.for_each([&](const RecordRun& run) {
    const Position p = run.first.position;
    HOLDFAST_CHECK(p >= begin_.position && run.last() <= voting_end(), p, begin_.position);
    for (const Position end : {p, run.last()})
      HOLDFAST_CHECK(run.first.learned == learned_.contains(end), end);
    if (!cached_.contains(p)) return;
    HOLDFAST_CHECK(run.first.learned, p);
    cached += run.count();
    bytes += run.size();
  });
  HOLDFAST_CHECK(cached == cached_.positions() && cached == cached_positions_.used(), cached);
  HOLDFAST_CHECK(cached_positions_.has_room_for(0), cached);
  HOLDFAST_CHECK(bytes == cached_bytes_.used(), bytes, cached_bytes_.used());
  HOLDFAST_CHECK(learned_.first_from({}).value_or(begin_.position) >= begin_.position);
  for (const Interval& run : lost_.list()) {
    HOLDFAST_CHECK(run.first >= begin_.position, run.first, begin_.position);
    const auto next = learned_.first_from(run.first);
    HOLDFAST_CHECK(!next || *next > run.last, run.first, run.last);
  }
}

}  // namespace holdfast
