#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/model/types.h"

namespace holdfast::properties {

// A map from log positions to T, optimised for positions that lie close together, wherever the log
// starts.  Slots are allocated in fixed-size chunks, and the array of chunks starts at the lowest
// position used.  A position very far from the others, which only a bug produces, is stored in a
// std::map instead: that is slower, but avoids a huge array.
template <typename T>
class PositionWindow {
 public:
  // Returns the slot of `p`, creating it as T{} if it does not exist.
  T& at(Position p) {
    if (Chunk* chunk = chunk_of(p)) return chunk->slots[p.value & kMask];
    return make(p);
  }

  const T* find(Position p) const {
    if (const Chunk* chunk = chunk_of(p)) return &chunk->slots[p.value & kMask];
    if (far_.empty()) return nullptr;
    const auto it = far_.find(p.value);
    return it == far_.end() ? nullptr : &it->second;
  }

  T* find(Position p) { return const_cast<T*>(std::as_const(*this).find(p)); }

  // Frees slots below `p`.  Some of them may remain; slots at or above `p` are never freed.
  void drop_below(Position p) {
    const std::uint64_t bound = p.value >> kBits;
    far_.erase(far_.begin(), far_.lower_bound(p.value));
    if (chunks_.empty() || bound <= first_) return;
    const std::uint64_t count = std::min<std::uint64_t>(bound - first_, chunks_.size());
    chunks_.erase(chunks_.begin(), chunks_.begin() + static_cast<std::ptrdiff_t>(count));
    first_ += count;
  }

  // Calls visit(Position, T&) for every slot, including unused slots of allocated chunks.  The
  // chunks come first, in ascending order, and then the distant positions that are stored in the
  // std::map.
  template <typename Visit>
  void for_each(Visit visit) {
    for (std::size_t c = 0; c < chunks_.size(); ++c) {
      if (!chunks_[c]) continue;
      for (std::uint64_t i = 0; i <= kMask; ++i)
        visit(Position{(first_ + c) << kBits | i}, chunks_[c]->slots[i]);
    }
    for (auto& [position, slot] : far_)
      visit(Position{position}, slot);
  }

  void clear() { *this = PositionWindow(); }

 private:
  static constexpr unsigned kBits = 7;
  static constexpr std::uint64_t kMask = (std::uint64_t{1} << kBits) - 1;
  static constexpr std::uint64_t kChunksMax = std::uint64_t{1} << 18;

  struct Chunk {
    std::array<T, kMask + 1> slots{};
  };

  Chunk* chunk_of(Position p) const {
    // Below first_ the subtraction wraps around, which gives an index that is out of range.
    const std::uint64_t index = (p.value >> kBits) - first_;
    return index < chunks_.size() ? chunks_[index].get() : nullptr;
  }

  T& make(Position p) {
    const std::uint64_t number = p.value >> kBits;
    if (chunks_.empty()) first_ = number;
    if (number < first_ && first_ - number < kChunksMax - chunks_.size()) {
      std::vector<std::unique_ptr<Chunk>> longer(first_ - number);
      for (auto& chunk : chunks_)
        longer.push_back(std::move(chunk));
      chunks_ = std::move(longer);
      first_ = number;
    }
    const std::uint64_t index = number - first_;
    if (index >= kChunksMax) return far_[p.value];
    if (index >= chunks_.size()) chunks_.resize(index + 1);
    if (!chunks_[index]) {
      chunks_[index] = std::make_unique<Chunk>();
      adopt_far(number, *chunks_[index]);
    }
    return chunks_[index]->slots[p.value & kMask];
  }

  // Moves the entries of `far_` that belong to the newly created chunk into that chunk.
  void adopt_far(std::uint64_t number, Chunk& chunk) {
    auto it = far_.lower_bound(number << kBits);
    while (it != far_.end() && it->first >> kBits == number) {
      chunk.slots[it->first & kMask] = std::move(it->second);
      it = far_.erase(it);
    }
  }

  std::uint64_t first_ = 0;
  std::vector<std::unique_ptr<Chunk>> chunks_;
  std::map<std::uint64_t, T> far_;
};

}  // namespace holdfast::properties
