#include "protocol/model/run_map.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast {

void RunMap::set(RecordRun run) {
  const Position last = run.last();
  erase(run.first.position, last);
  positions_ += run.count();
  bytes_ += run.size();
  by_last_.emplace_hint(by_last_.end(), last, std::move(run));
}

void RunMap::erase(Position from, Position to) {
  HOLDFAST_REQUIRE(from <= to, from, to);
  auto at = by_last_.lower_bound(from);
  while (at != by_last_.end() && at->second.first.position <= to) {
    if (at->second.first.position < from || at->first > to) {
      dissolve(at);
      at = by_last_.lower_bound(from);
      continue;
    }
    positions_ -= at->second.count();
    bytes_ -= at->second.size();
    at = by_last_.erase(at);
  }
}

void RunMap::erase_below(Position bound) {
  if (bound > Position{}) erase({}, bound.previous());
}

bool RunMap::dissolve(Position from, Position to) {
  const std::size_t runs = by_last_.size();
  auto at = by_last_.lower_bound(from);
  while (at != by_last_.end() && at->second.first.position <= to) {
    const auto run = at++;
    if (run->second.encoded) dissolve(run);
  }
  return by_last_.size() != runs;
}

void RunMap::dissolve(Runs::iterator run) {
  std::vector<Action> records = run->second.records();
  const auto next = by_last_.erase(run);
  for (Action& record : records) {
    const Position position = record.position;
    by_last_.emplace_hint(next, position, std::move(record));
  }
}

std::vector<RecordRun> RunMap::take() {
  std::vector<RecordRun> runs;
  runs.reserve(by_last_.size());
  for (auto& [last, run] : by_last_)
    runs.push_back(std::move(run));
  *this = {};
  return runs;
}

void RunMap::check_state() const {
  std::uint64_t positions = 0;
  std::size_t bytes = 0;
  Position next;
  for (const auto& [last, run] : by_last_) {
    HOLDFAST_CHECK(next <= run.first.position && last == run.last(), next, last);
    HOLDFAST_CHECK(!run.encoded || (run.count() > 1 && run.encoded->last.position == last), last);
    next = last.next();
    positions += run.count();
    bytes += run.size();
  }
  HOLDFAST_CHECK(positions == positions_ && bytes == bytes_, positions, positions_, bytes, bytes_);
}

}  // namespace holdfast
