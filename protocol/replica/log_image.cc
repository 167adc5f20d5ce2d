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
    const Position position = action.position;
    entries_.set(position, Entry{std::move(action), true});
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

const Action* LogImage::find(Position p) const {
  const Entry* const entry = entries_.find(p);
  return entry == nullptr ? nullptr : &entry->action;
}

std::vector<Action> LogImage::in_memory(Position from, Position to) const {
  std::vector<Action> actions;
  entries_.for_each(from, to, [&](const Entry& entry) { actions.push_back(entry.action); });
  return actions;
}

bool LogImage::learned_on_disk(Position from, Position to) const {
  for (auto p = learned_.first_from(from); p && *p <= to; p = learned_.first_from(p->next()))
    if (entries_.find(*p) == nullptr) return true;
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
    if (const Action* action = find(*p)) view.action = *action;
    view.is_lost = lost_.contains(*p);
  }
  return view;
}

void LogImage::put(const Action& record) {
  HOLDFAST_REQUIRE(!record.learned && record.position >= begin_.position, record.position);
  HOLDFAST_CHECK(!learned_.contains(record.position), record.position);
  const Action* const before = find(record.position);
  HOLDFAST_CHECK(before == nullptr || before->promised <= record.promised, record.position);
  set(record);
}

const Action& LogImage::put_vote(Position p, const Action& like, const Value& value) {
  raise_end(p);
  return entries_.emplace(p, p, like, value).action;
}

void LogImage::learn(const Action& action) {
  HOLDFAST_REQUIRE(action.learned && action.value && action.position >= begin_.position);
  HOLDFAST_CHECK(!learned_.contains(action.position), action.position);
  set(action);
  note_learned(action);
}

const Action* LogImage::learn_append(Position p) {
  Entry& entry = *entries_.find(p);
  if (entry.action.value->type != ValueType::kAppend) return nullptr;
  entry.action.learned = true;
  entry.durable = false;
  note_learned(entry.action);
  return &entry.action;
}

void LogImage::note_learned(const Action& action) {
  learned_.add(action.position);
  if (!lost_.empty()) lost_.remove(action.position);
  filled_.note(action);
  last_stamp_.note(action.position, action.value->stamp);
  if (action.value->key != IdempotencyKey{}) keys_.add(action.position, action.value->key);
}

void LogImage::set(const Action& action) {
  entries_.set(action.position, Entry{action, false});
  raise_end(action.position);
}

void LogImage::raise_end(Position p) {
  if (!end_ || *end_ < p) end_ = p;
}

bool LogImage::overtaken(Position p, Ballot ballot) const {
  if (begin_.position > p.next() || learned_.first_from(p.next())) return true;
  if (lost_.first_from(p.next())) return true;
  for (auto at = entries_.first_from(p.next()); at; at = entries_.first_from(at->next()))
    if (entries_.find(*at)->action.promised > ballot) return true;
  return false;
}

std::vector<Position> LogImage::accepted_at(Ballot ballot, Position upto) const {
  std::vector<Position> positions;
  for (const Interval& gap : missing({}, upto, SIZE_MAX)) {
    entries_.for_each(gap.first, gap.last, [&](const Entry& entry) {
      const Action& action = entry.action;
      if (!action.learned && action.value && action.performed == ballot)
        positions.push_back(action.position);
    });
  }
  return positions;
}

void LogImage::became_durable(const Action& record) {
  if (!record.learned) return;
  Entry* const entry = entries_.find(record.position);
  // A record that has become durable may have no learned entry in `entries_`, and is then skipped.
  // This happens for a tombstone (a NOP that stands for a truncated prefix), which is never put
  // there.
  if (entry == nullptr || !entry->action.learned || entry->durable) return;
  entry->durable = true;
  cached_.push_back(record.position);
  cached_bytes_.add(entry->action.value->size());
  while (cached_.size() > cached_max_ || !cached_bytes_.has_room_for(0)) {
    cached_bytes_.remove(bytes_at(cached_.front()));
    entries_.erase(cached_.front());
    cached_.pop_front();
  }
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
  for (const Position p : cached_)
    if (p < begin.position) cached_bytes_.remove(bytes_at(p));
  entries_.erase_below(begin.position);
  std::erase_if(cached_, [&](Position p) { return p < begin.position; });
}

void LogImage::check_state() const {
  entries_.check_state();
  keys_.check_state();
  std::size_t cached = 0;
  std::size_t bytes = 0;
  entries_.for_each({}, Position::max(), [&](const Entry& entry) {
    const Position p = entry.action.position;
    HOLDFAST_CHECK(p >= begin_.position && p <= voting_end(), p, begin_.position, voting_end());
    HOLDFAST_CHECK(entry.action.learned == learned_.contains(p), p);
    if (!entry.action.learned || !entry.durable) return;
    ++cached;
    bytes += entry.action.value->size();
  });
  HOLDFAST_CHECK(cached == cached_.size() && cached <= cached_max_, cached, cached_.size());
  HOLDFAST_CHECK(bytes == cached_bytes_.used(), bytes, cached_bytes_.used());
  HOLDFAST_CHECK(learned_.first_from({}).value_or(begin_.position) >= begin_.position);
  for (const Interval& run : lost_.list()) {
    HOLDFAST_CHECK(run.first >= begin_.position, run.first, begin_.position);
    const auto next = learned_.first_from(run.first);
    HOLDFAST_CHECK(!next || *next > run.last, run.first, run.last);
  }
}

}  // namespace holdfast
