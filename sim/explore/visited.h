#pragma once

// The set of states that a search has found, numbered in the order of discovery.  For each state it
// stores the predecessor and the event that led to it.
//
// A state takes 20 bytes, plus 9.4 to 12 bytes in the hash index.  The total exceeds 32 bytes only
// while the index grows and the old one still exists.  The index holds 32 bits of each state's
// fingerprint (its 128-bit hash), so a look-up touches only one or two places in memory, whether or
// not the state is present.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "sim/explore/fingerprint.h"
#include "sim/explore/huge_pages.h"
#include "sim/explore/transitions.h"

namespace holdfast::explore {

class Visited {
 public:
  using Number = std::uint32_t;
  static constexpr Number kNone = ~Number{0};

  struct Added {
    Number number;
    bool fresh;
  };

  Visited();

  // Adds the state if it is new, and returns its number.  `from` is its predecessor, or kNone for
  // an initial state, and `event` leads from there to it.  Requires: size() < kNone.
  Added add(const Fingerprint& fingerprint, Number from, EventName event);

  // Prefetches the state's slot in the index, ahead of a call of has() or add().
  void prefetch(const Fingerprint& fingerprint) const {
    __builtin_prefetch(&index_[slot_of(fingerprint.high)]);
  }

  bool has(const Fingerprint& fingerprint) const;

  std::uint64_t size() const { return entries_.size(); }

  // Sizes the index for `states` states.  Call it before copying states from another set's
  // for_each().  That function yields states in the order of their hashes, so they would all
  // collide in one region of a small index.  Requires: the set is empty.
  void reserve(std::uint64_t states);

  struct Path {
    // The `event` that was passed to add() for the path's initial state.
    EventName beginning;
    std::vector<EventName> events;
  };

  // Returns the path by which the state was first reached.  Requires: number < size().
  Path path_to(Number number) const;

  template <typename Visit>
  void for_each(Visit visit) const {
    for (const Slot& slot : index_) {
      if (slot.number == kNone) continue;
      const Entry& entry = entries_[slot.number];
      visit(slot.number,
            Fingerprint{.high = std::uint64_t{entry.high[0]} << 32 | entry.high[1],
                        .low = std::uint64_t{entry.middle} << 32 | slot.tag});
    }
  }

  // Returns the memory in use, without the allocator's overhead.
  std::uint64_t bytes() const;

 private:
  // One state.  The lowest 32 bits of its fingerprint are stored in the index instead, as
  // Slot::tag.
  struct Entry {
    std::uint32_t high[2];
    std::uint32_t middle;
    Number from;
    EventName event;
  };

  struct Slot {
    Number number;
    std::uint32_t tag;
  };

  // An array that is allocated in chunks, so that growing never copies it.
  class Entries {
   public:
    std::size_t size() const { return size_; }

    bool empty() const { return size_ == 0; }

    const Entry& operator[](std::size_t i) const { return pieces_[i / kPiece][i % kPiece]; }

    void push_back(const Entry& entry) {
      if (size_ % kPiece == 0) pieces_.push_back(std::make_unique_for_overwrite<Entry[]>(kPiece));
      pieces_.back()[size_++ % kPiece] = entry;
    }

   private:
    static constexpr std::size_t kPiece = std::size_t{1} << 16;

    std::vector<std::unique_ptr<Entry[]>> pieces_;
    std::size_t size_ = 0;
  };

  static Entry entry_of(const Fingerprint& fingerprint, Number from, EventName event);

  // Returns the first slot to probe.  Higher fingerprints map to higher slots.
  std::size_t slot_of(std::uint64_t high) const;
  std::size_t after(std::size_t slot) const;
  void grow();

  // Returns the slot that holds the fingerprint, or the free slot in which it would be inserted.
  std::size_t find(const Fingerprint& fingerprint) const;

  Entries entries_;
  std::vector<Slot, HugePages<Slot>> index_;
};

}  // namespace holdfast::explore
