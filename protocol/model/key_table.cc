#include "protocol/model/key_table.h"

#include <algorithm>
#include <iterator>

#include "protocol/env/check.h"

namespace holdfast {
namespace {

bool continues(const auto& before, IdempotencyKey key, Position p) {
  const auto& [first_key, place] = before;
  return first_key.client == key.client && key.sequence - first_key.sequence == place.count &&
         place.first + place.count == p;
}

}  // namespace

void KeyTable::add(Position p, IdempotencyKey key) {
  HOLDFAST_REQUIRE(key != IdempotencyKey{}, p);
  // A span is a series of consecutive positions with consecutive keys of one client.  Usually an
  // entry continues the span of the previous entry, which needs no search.
  if (growing_.span != nullptr && key.sequence != 0 && continues(*growing_.span, key, p)) {
    ++growing_.span->second.count;
    return;
  }
  const std::optional<Position> known = find(key);
  if (known >= p) return;
  // The key was appended again long after its first entry, so the new position replaces the old
  // one.
  if (known) remove(key);
  insert({p, key});
}

void KeyTable::add(const KeyedPosition& span) {
  const auto& [first, key, count] = span;
  if (highest_upto({key.client, key.sequence + (count - 1)}) < key) return insert(span);
  for (std::uint64_t i = 0; i < count; ++i)
    add(first + i, {key.client, key.sequence + i});
}

void KeyTable::restore(const std::vector<KeyedPosition>& spans, Position complete_from) {
  complete_from_ = complete_from;
  for (const KeyedPosition& span : spans)
    add(span);
}

void KeyTable::insert(const KeyedPosition& span) {
  const auto next = by_key_.lower_bound(span.key);
  if (next == by_key_.begin() || !continues(*std::prev(next), span.key, span.position)) {
    by_key_.emplace_hint(next, span.key, Place{span.position});
    by_position_.emplace_hint(by_position_.end(), span.position, span.key);
  }
  auto& own = *std::prev(next);
  own.second.count += span.count;
  growing_.span = next == by_key_.end() || next->first.client != span.key.client ? &own : nullptr;
  if (next != by_key_.end() && continues(own, next->first, next->second.first)) {
    own.second.count += next->second.count;
    by_position_.erase(next->second.first);
    by_key_.erase(next);
  }
  if (by_key_.size() <= spans_max_) return;
  if (growing_.span != nullptr && growing_.span->first == by_position_.begin()->second)
    growing_ = {};
  const Place lowest = by_key_.extract(by_position_.begin()->second).mapped();
  by_position_.erase(by_position_.begin());
  complete_from_ = std::max(complete_from_, lowest.first + lowest.count);
}

void KeyTable::remove(IdempotencyKey key) {
  growing_ = {};
  const auto span = by_key_.extract(std::prev(by_key_.upper_bound(key)));
  const auto [first, count] = span.mapped();
  by_position_.erase(first);
  const std::uint64_t before = key.sequence - span.key().sequence;
  if (before > 0) insert({first, span.key(), before});
  if (before + 1 < count)
    insert({first + (before + 1), {key.client, key.sequence + 1}, count - before - 1});
}

std::optional<Position> KeyTable::find(IdempotencyKey key) const {
  if (const auto* const span = growing_.span;
      span != nullptr && span->first.client == key.client &&
      key.sequence > span->first.sequence + (span->second.count - 1)) {
    return std::nullopt;
  }
  const auto next = by_key_.upper_bound(key);
  if (next == by_key_.begin()) return std::nullopt;
  const auto& [first_key, place] = *std::prev(next);
  const std::uint64_t offset = key.sequence - first_key.sequence;
  if (first_key.client != key.client || offset >= place.count) return std::nullopt;
  return place.first + offset;
}

std::optional<IdempotencyKey> KeyTable::highest_upto(IdempotencyKey key) const {
  const auto next = by_key_.upper_bound(key);
  if (next == by_key_.begin()) return std::nullopt;
  const auto& [first_key, place] = *std::prev(next);
  if (first_key.client != key.client) return std::nullopt;
  return IdempotencyKey{key.client, std::min(key.sequence, first_key.sequence + (place.count - 1))};
}

std::vector<KeyedPosition> KeyTable::spans(Position from) const {
  std::vector<KeyedPosition> all;
  all.reserve(by_key_.size());
  for (const auto& [key, place] : by_key_) {
    const auto& [first, count] = place;
    const std::uint64_t skipped = std::max(from, first).value - first.value;
    if (skipped < count)
      all.push_back({first + skipped, {key.client, key.sequence + skipped}, count - skipped});
  }
  std::ranges::sort(all, {}, &KeyedPosition::position);
  return all;
}

void KeyTable::check_state() const {
  HOLDFAST_CHECK(by_key_.size() == by_position_.size() && by_key_.size() <= spans_max_,
                 by_key_.size(),
                 by_position_.size());
  // The two indexes are compared by a sum, because a search for each span would cost too much.
  std::uint64_t difference = 0;
  bool has_growing = growing_.span == nullptr;
  for (auto span = by_key_.begin(); span != by_key_.end(); ++span) {
    difference += span->second.first.value ^ span->first.sequence;
    if (&*span != growing_.span) continue;
    const auto next = std::next(span);
    has_growing = next == by_key_.end() || next->first.client != span->first.client;
  }
  for (const auto& [position, key] : by_position_)
    difference -= position.value ^ key.sequence;
  HOLDFAST_CHECK(difference == 0 && has_growing, difference);
}

}  // namespace holdfast
