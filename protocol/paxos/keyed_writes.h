#pragma once

// The coordinator's appends in flight, by their idempotency keys.  Consecutive keys that follow
// each other in one write form a *span*, which takes one element of the map.

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>

#include "protocol/model/action.h"

namespace holdfast {

template <typename Write>
class KeyedWrites {
 public:
  // The entry with the index `offset` in `write`.
  struct Place {
    Write write;
    std::size_t offset = 0;
  };

  std::size_t spans() const { return spans_.size(); }

  bool empty() const { return spans_.empty(); }

  std::optional<Place> find(IdempotencyKey key) const {
    const auto next = spans_.upper_bound(key);
    if (next == spans_.begin()) return std::nullopt;
    const auto& [first, span] = *std::prev(next);
    const std::uint64_t index = key.sequence - first.sequence;
    if (first.client != key.client || index >= span.count) return std::nullopt;
    return Place{span.first.write, span.first.offset + index};
  }

  // True if a write has a key above `key`, and at most `last`.
  bool has_between(IdempotencyKey key, IdempotencyKey last) const {
    const auto next = spans_.upper_bound(last);
    if (last <= key || next == spans_.begin()) return false;
    const auto& [first, span] = *std::prev(next);
    return IdempotencyKey{first.client, first.sequence + (span.count - 1)} > key;
  }

  // Returns true if `key` begins a span.  Requires: no write has this key.
  bool add(IdempotencyKey key, const Place& place) {
    const auto next = spans_.upper_bound(key);
    if (next != spans_.begin()) {
      auto& [first, span] = *std::prev(next);
      if (key == IdempotencyKey{first.client, first.sequence + span.count} &&
          span.first.write == place.write && span.first.offset + span.count == place.offset) {
        ++span.count;
        return false;
      }
    }
    spans_.emplace_hint(next, key, Span{place});
    return true;
  }

  void remove_span(IdempotencyKey first) { spans_.erase(first); }

 private:
  struct Span {
    Place first;
    std::uint64_t count = 1;
  };

  std::map<IdempotencyKey, Span> spans_;
};

}  // namespace holdfast
