#pragma once

// A Founding distinguishes a log from another one that was founded with the same configuration
// (docs/internals/protocol.md, 9.5).
//
// Each founder's directory gets a random number when it is initialised.  A machine collects these
// numbers from the frames of others, until it has those of a quorum of the founders.  Two such sets
// share a founder, and its number differs only if that founder was initialised twice.
//
// A founder that initialises itself draws a new number if it loses its disk during the first start.
// Its number is therefore provisional until it is part of a complete founding, and other machines
// take it only from frames that cannot come from the lost disk (docs/internals/proofs.md, 14).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/quorum.h"
#include "protocol/model/types.h"

namespace holdfast {

class Founding {
 public:
  // Makes an empty founding, which is what a log that began without a member list has.
  Founding() = default;

  // Only the low 24 bits of `number` count.
  Founding(NodeId founder, std::uint32_t number, Quorum founders);

  // The inverse of bytes().  Returns nullopt if `bytes` is not a valid encoding.
  static std::optional<Founding> of_bytes(std::string_view bytes);

  // Returns the encoding, which is empty if nothing is known.  Otherwise it has the size of a
  // quorum, and then four bytes for each founder, in ascending order of id: the id and the number.
  // The highest bit of the size is set in a provisional founding, which may have no number at all.
  const std::string& bytes() const { return bytes_; }

  bool empty() const { return bytes_.empty(); }

  // True if this has the numbers of a quorum.  Then it never changes again.
  bool is_complete() const;

  // True if both are complete, and belong to different logs.
  bool contradicts(const Founding& other) const;

  // Does nothing if this founding is complete.  Otherwise copies `other` if that is complete, or
  // else adds the numbers from `other` that are missing here.  Returns true if anything changed.
  bool learn(const Founding& other);

  // Returns a copy that is marked as provisional, unless this founding is empty or complete.  The
  // mark spreads through learn(), and goes away when the founding becomes complete.
  Founding as_provisional() const;

  // If this founding is provisional, returns one that only says that a first start is under way.
  // Otherwise returns a copy.
  Founding without_provisional_numbers() const;

  bool operator==(const Founding&) const = default;

 private:
  // Every frame carries a founding, so it is kept in its encoded form.  For up to five founders the
  // string needs no allocation.
  std::string bytes_;
};

}  // namespace holdfast
