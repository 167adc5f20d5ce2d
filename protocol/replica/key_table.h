#pragma once

// KeyTable maps the idempotency keys of recent log entries to their positions.  The coordinator
// uses it to recognise a retried append, so that the entry is not appended twice.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/model/action.h"

namespace holdfast {

// With N as the constructor's argument `positions`, the table remembers at least the keys of the
// last N log positions, counted back from the highest position added.  The order of the add() calls
// does not matter.  An older key is remembered until its slot is needed.  Once the first key is
// added, the table occupies 40 * N to 56 * N bytes.  Every call takes constant time.
//
// Only learned entries (those known to be chosen) are added, so replicas that have learned the same
// entries have the same keys.
class KeyTable {
 public:
  // Requires: 1 <= positions <= 2^30.
  explicit KeyTable(std::size_t positions) : positions_(positions) {
    HOLDFAST_REQUIRE(positions >= 1 && positions <= 1 << 30, positions);
  }

  // Records that an entry with `key` was learned at position `p`.  Requires: `key` is not {0, 0},
  // which means no key.
  void add(Position p, IdempotencyKey key);

  // Returns the highest remembered position that has this key, if there is one.
  std::optional<Position> find(IdempotencyKey key) const;

 private:
  struct Place {
    Position position;
    // {0, 0} if this slot is unused.
    IdempotencyKey key;
  };

  // A cell of the hash index.  It stores 32 bits of the key's hash, so that a lookup rarely has to
  // read the Place of another key, which would be a cache miss.
  struct Cell {
    std::uint32_t hash = 0;
    // The index into `places_` plus one, or 0 if the cell is empty.
    std::uint32_t place = 0;
  };

  std::size_t mask() const { return index_.size() - 1; }

  static std::uint32_t hash_of(IdempotencyKey key);
  // Returns the index of the cell that refers to `key`, or of the empty cell where `key` would be
  // inserted.  `hash` must be hash_of(key).
  std::size_t probe(IdempotencyKey key, std::uint32_t hash) const;
  void forget(std::size_t place);

  std::size_t positions_;
  // The key of position p is stored at index p mod positions_.
  std::vector<Place> places_;
  // A hash index into `places_`, using open addressing with linear probing.
  std::vector<Cell> index_;
};

}  // namespace holdfast
