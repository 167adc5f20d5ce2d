#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "protocol/model/types.h"

namespace holdfast {

// A map from log positions to values, optimised for values that are mostly inserted and erased in
// the order of their positions.  It stores pages of sixteen consecutive positions.  Compared with a
// std::map, it needs an eighth of the allocations and far fewer comparisons.  The drawback is that
// an isolated value occupies a whole page.  The address of a value is stable until the value is
// erased.
template <typename T>
class PositionMap {
 public:
  bool empty() const { return size_ == 0; }

  std::size_t size() const { return size_; }

  T* find(Position p) {
    Page* const page = find_page(page_of(p));
    return page == nullptr ? nullptr : page->at(p);
  }

  const T* find(Position p) const { return const_cast<PositionMap*>(this)->find(p); }

  // Stores `value` at `p`, and replaces any existing value.
  T& set(Position p, T value) { return emplace(p, std::move(value)); }

  // Like set(), but constructs the value in its place.
  template <typename... Arguments>
  T& emplace(Position p, Arguments&&... arguments) {
    auto& page = page_for(page_of(p));
    std::optional<T>& slot = page.slots[slot_of(p)];
    if (!slot) {
      page.used |= bit_of(p);
      ++size_;
    }
    return slot.emplace(std::forward<Arguments>(arguments)...);
  }

  void erase(Position p) {
    Page* const page = find_page(page_of(p));
    if (page == nullptr || page->at(p) == nullptr) return;
    remove(*page, p);
    if (page->used != 0) return;
    recent_ = {};
    spare_ = std::move(pages_.extract(page_of(p)).mapped());
    HOLDFAST_CHECK((size_ == 0) == pages_.empty(), size_);
  }

  // Erases the values of all positions below `bound`.
  void erase_below(Position bound) {
    for (auto at = first_from({}); at && *at < bound; at = first_from(*at))
      erase(*at);
  }

  // Returns the lowest position >= p that has a value, if there is one.
  std::optional<Position> first_from(Position p) const {
    if (find(p) != nullptr) return p;
    auto page = pages_.lower_bound(page_of(p));
    if (page == pages_.end()) return std::nullopt;
    unsigned used = page->second->used;
    if (page->first == page_of(p)) used &= ~(bit_of(p) - 1);
    if (used == 0) {
      if (++page == pages_.end()) return std::nullopt;
      used = page->second->used;
      HOLDFAST_CHECK(used != 0, page->first);
    }
    return Position{page->first * kSlots + static_cast<unsigned>(std::countr_zero(used))};
  }

  // Calls `visit` with each value in [from, to], in ascending order.
  template <typename Visit>
  void for_each(Position from, Position to, const Visit& visit) const {
    for (auto page = pages_.lower_bound(page_of(from));
         page != pages_.end() && page->first <= page_of(to);
         ++page) {
      for (std::uint64_t slot = 0; slot < kSlots; ++slot) {
        const Position p{page->first * kSlots + slot};
        if (const auto& value = page->second->slots[slot]; value && from <= p && p <= to)
          visit(*value);
      }
    }
  }

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const {
    std::size_t values = 0;
    for (const auto& [number, page] : pages_) {
      unsigned used = 0;
      for (unsigned slot = 0; slot < kSlots; ++slot)
        used |= page->slots[slot] ? 1u << slot : 0u;
      HOLDFAST_CHECK(used != 0 && used == page->used, number, used, page->used);
      values += static_cast<std::size_t>(std::popcount(used));
    }
    HOLDFAST_CHECK(values == size_, values, size_);
    for (const Recent& recent : recent_) {
      const auto page = pages_.find(recent.number);
      HOLDFAST_CHECK(recent.page == (page == pages_.end() ? nullptr : page->second.get()));
    }
  }

 private:
  static constexpr std::uint64_t kSlots = 16;

  struct Page {
    std::array<std::optional<T>, kSlots> slots;
    // Has one bit set for each slot that holds a value.  A page without values is erased.
    unsigned used = 0;

    T* at(Position p) {
      auto& slot = slots[slot_of(p)];
      return slot ? &*slot : nullptr;
    }
  };

  static std::uint64_t page_of(Position p) { return p.value / kSlots; }

  static std::size_t slot_of(Position p) { return p.value % kSlots; }

  static unsigned bit_of(Position p) { return 1u << slot_of(p); }

  Page* find_page(std::uint64_t number) {
    if (recent_[0].number == number) return recent_[0].page;
    return recent_[1].number == number ? recent_[1].page : look_up(number);
  }

  [[gnu::noinline]] Page* look_up(std::uint64_t number) {
    const auto page = pages_.find(number);
    if (page == pages_.end()) return nullptr;
    recent_ = {Recent{number, page->second.get()}, recent_[0]};
    return recent_[0].page;
  }

  // Returns the page with this number, and creates it if necessary.
  Page& page_for(std::uint64_t number) {
    if (Page* const page = find_page(number)) return *page;
    return *pages_
                .emplace_hint(
                    pages_.end(), number, spare_ ? std::move(spare_) : std::make_unique<Page>())
                ->second;
  }

  void remove(Page& page, Position p) {
    HOLDFAST_CHECK((page.used & bit_of(p)) != 0, p);
    page.slots[slot_of(p)].reset();
    page.used &= ~bit_of(p);
    --size_;
  }

  std::map<std::uint64_t, std::unique_ptr<Page>> pages_;

  struct Recent {
    std::uint64_t number = ~std::uint64_t{0};
    Page* page = nullptr;
  };

  // A cache of the last two pages that were looked up.  It has two entries because values are
  // usually added at one end of the map and erased at the other.
  std::array<Recent, 2> recent_{};
  // The last page that became empty, kept for reuse to save an allocation.
  std::unique_ptr<Page> spare_;
  std::size_t size_ = 0;
};

}  // namespace holdfast
