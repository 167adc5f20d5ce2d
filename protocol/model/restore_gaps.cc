#include "protocol/model/restore_gaps.h"

#include <algorithm>

namespace holdfast {
namespace {

std::uint64_t size_of_gap(const Interval& gap) {
  return gap.last.value - gap.first.value + 1;
}

bool may_follow(const std::vector<Interval>& gaps, const Interval& gap) {
  const Position floor = gaps.empty() ? Position{} : gaps.back().last.next();
  return floor < gap.first && gap.first <= gap.last && gap.last < Position::max();
}

}  // namespace

std::optional<RestoreGaps> RestoreGaps::of_numbers(std::span<const std::uint64_t> numbers) {
  if (numbers.size() % 2 != 0) return std::nullopt;
  RestoreGaps read;
  for (std::size_t i = 0; i < numbers.size(); i += 2) {
    const Interval gap{{numbers[i]}, {numbers[i + 1]}};
    if (!may_follow(read.gaps_, gap)) return std::nullopt;
    read.gaps_.push_back(gap);
  }
  return read;
}

std::vector<std::uint64_t> RestoreGaps::numbers() const {
  std::vector<std::uint64_t> all;
  for (const Interval& gap : gaps_) {
    all.push_back(gap.first.value);
    all.push_back(gap.last.value);
  }
  return all;
}

void RestoreGaps::add(Interval gap) {
  HOLDFAST_REQUIRE(may_follow(gaps_, gap), gap.first, gap.last);
  gaps_.push_back(gap);
}

RestoreGaps RestoreGaps::below(Position end) const {
  HOLDFAST_REQUIRE(!around(end), end);
  RestoreGaps kept;
  for (const Interval& gap : gaps_)
    if (gap.last < end) kept.gaps_.push_back(gap);
  return kept;
}

Position RestoreGaps::slot_of(Position position) const {
  if (const auto gap = around(position)) position = gap->last.next();
  Position slot = position;
  for (const Interval& gap : gaps_)
    if (position < gap.first) slot.value += size_of_gap(gap);
  return slot;
}

Position RestoreGaps::position_of(Position slot) const {
  for (auto gap = gaps_.rbegin(); gap != gaps_.rend() && slot <= gap->last; ++gap)
    slot.value -= std::min(slot.value, size_of_gap(*gap));
  return slot;
}

std::uint64_t RestoreGaps::count(Position from, Position to) const {
  return to <= from ? 0 : slot_of(to).value - slot_of(from).value;
}

std::optional<Interval> RestoreGaps::around(Position position) const {
  const auto gap = std::ranges::lower_bound(gaps_, position, {}, &Interval::last);
  return gap != gaps_.end() && gap->first <= position ? std::optional(*gap) : std::nullopt;
}

std::optional<Interval> RestoreGaps::around_start(Position from) const {
  const auto gap = around(from);
  return gap && gap->first < from ? gap : std::nullopt;
}

std::string lost_position_text(Position position, Interval gap) {
  return "position " + std::to_string(position.value) +
         " was lost in a restore: the backup ended at position " +
         std::to_string(gap.first.previous().value) + ", and the log goes on at position " +
         std::to_string(gap.last.next().value);
}

}  // namespace holdfast
