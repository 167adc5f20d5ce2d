#pragma once

// A Founding distinguishes a log from another one that was founded with the same configuration
// (docs/internals/protocol.md, 9.5).
//
// Each founder's directory gets a random number when it is initialised.  A machine collects these
// numbers from the frames of others, until it has those of a quorum of the founders.  Two such sets
// share a founder, and its number differs only if that founder was initialised twice.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/quorum.h"
#include "protocol/model/types.h"

namespace holdfast {

class Founding {
 public:
  // Knows no number, as in a log that began without a member list.
  Founding() = default;

  // Only the low 24 bits of `number` count.
  Founding(NodeId founder, std::uint32_t number, Quorum founders);

  // Returns nullopt if `bytes` is no result of bytes().
  static std::optional<Founding> of_bytes(std::string_view bytes);

  // Nothing, or the size of a quorum and then four bytes for each founder, in ascending order: its
  // id and its number.
  const std::string& bytes() const { return bytes_; }

  bool empty() const { return bytes_.empty(); }

  // True if this has the numbers of a quorum.  Then it never changes again.
  bool is_complete() const;

  // True if both are complete, and belong to different logs.
  bool contradicts(const Founding& other) const;

  // Takes `other` as a whole if that is complete, and otherwise the numbers that this lacks.
  // Returns true if that changed anything.
  bool learn(const Founding& other);

  bool operator==(const Founding&) const = default;

 private:
  // Every frame carries these bytes.  For up to five founders they need no allocation.
  std::string bytes_;
};

}  // namespace holdfast
