#pragma once

// The coordinator's writes in flight, by their idempotency keys.  The keys of one client's stream
// of appends arrive in ascending order and are removed in the same order, so a sorted queue holds
// them cheaply.  Only keys that arrive out of order go into a std::map.

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <utility>

#include "protocol/model/action.h"

namespace holdfast {

template <typename Write>
class KeyedWrites {
 public:
  std::size_t size() const { return ascending_.size() + others_.size(); }

  bool empty() const { return size() == 0; }

  // Returns null if no write has this key.
  const Write* find(IdempotencyKey key) const {
    if (!ascending_.empty() && key <= ascending_.back().first) {
      const auto at = std::ranges::lower_bound(ascending_, key, {}, &Keyed::first);
      if (at->first == key) return &at->second;
    }
    const auto other = others_.find(key);
    return other == others_.end() ? nullptr : &other->second;
  }

  // True if a write has a key above `key`, and at most `last`.
  bool has_between(IdempotencyKey key, IdempotencyKey last) const {
    if (!ascending_.empty() && key < ascending_.back().first &&
        std::ranges::upper_bound(ascending_, key, {}, &Keyed::first)->first <= last)
      return true;
    const auto other = others_.upper_bound(key);
    return other != others_.end() && other->first <= last;
  }

  // Requires: no write has this key.
  void add(IdempotencyKey key, const Write& write) {
    if (ascending_.empty() || ascending_.back().first < key) {
      ascending_.emplace_back(key, write);
    } else {
      others_.emplace(key, write);
    }
  }

  void remove(IdempotencyKey key) {
    if (!ascending_.empty() && ascending_.front().first == key) return ascending_.pop_front();
    if (others_.erase(key) == 0)
      std::erase_if(ascending_, [&](const Keyed& each) { return each.first == key; });
  }

 private:
  using Keyed = std::pair<IdempotencyKey, Write>;

  std::deque<Keyed> ascending_;
  std::map<IdempotencyKey, Write> others_;
};

}  // namespace holdfast
