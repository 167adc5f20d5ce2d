#pragma once

// KeyTable maps the idempotency keys of recent log entries to their positions.  The coordinator
// uses it to recognise a retried append, so that the entry is not appended twice.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/model/action.h"

namespace holdfast {

// A *span* of learned entries: `count` consecutive positions whose keys have the same client and
// consecutive sequence numbers.  `position` and `key` are those of the first entry.
struct KeyedPosition {
  Position position;
  IdempotencyKey key;
  std::uint64_t count = 1;

  bool operator==(const KeyedPosition&) const = default;
};

// Keeps the `spans_max` spans with the highest positions, in about 130 bytes each.  So it knows at
// least the keys of the last `spans_max` positions, and far more if clients append long series of
// consecutive keys.  Keys may be added in any order.
class KeyTable {
 public:
  // Requires: spans_max >= 1.
  explicit KeyTable(std::size_t spans_max) : spans_max_(spans_max) {
    HOLDFAST_REQUIRE(spans_max >= 1, spans_max);
  }

  // Records that an entry with `key` was learned at position `p`.  Requires: `key` is not {0, 0},
  // which means no key.
  void add(Position p, IdempotencyKey key);

  // Like add() for each key of `span`.
  void add(const KeyedPosition& span);

  // Takes over what spans() and complete_from() of another table have returned.  Requires: nothing
  // was added before.
  void restore(const std::vector<KeyedPosition>& spans, Position complete_from);

  // Returns the highest remembered position that has this key, if there is one.
  std::optional<Position> find(IdempotencyKey key) const;

  // Returns the highest remembered key of the same client whose sequence number is at most that of
  // `key`, if there is one.
  std::optional<IdempotencyKey> highest_upto(IdempotencyKey key) const;

  // Returns the position from which the table is complete: it has forgotten no key that was added
  // at this position or above.
  Position complete_from() const { return complete_from_; }

  // Returns the remembered keys of the positions from `from` on, sorted by position.
  std::vector<KeyedPosition> spans(Position from) const;

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  struct Place {
    Position first;
    std::uint64_t count = 0;
  };

  void insert(const KeyedPosition& span);
  void remove(IdempotencyKey key);

  std::size_t spans_max_;
  Position complete_from_;
  // The spans by their first keys, and those keys by position.  No two spans share a key.
  std::map<IdempotencyKey, Place> by_key_;
  std::map<Position, IdempotencyKey> by_position_;

  // A shortcut for add() and find(): the span that was extended last.  It is null if another span
  // of the same client has higher keys.  It points into `by_key_`, so a copy of the table starts
  // without it.
  struct Growing {
    Growing() = default;

    Growing(const Growing&) {}

    Growing& operator=(Growing) {
      span = nullptr;
      return *this;
    }

    std::pair<const IdempotencyKey, Place>* span = nullptr;
  } growing_;
};

}  // namespace holdfast
