#pragma once

// Warns if `holdfast append --key` gives a key that an entry with other bytes has already.  The log
// answers such an append with the position of that entry, as it does for a repeat.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "real/client/client.h"

#include "tools/holdfast/call.h"

namespace holdfast::tools {

class ReusedKeys {
 public:
  // Create it before the first append.  It does nothing unless the user has chosen the keys.
  ReusedKeys(const Call& call, bool are_chosen);

  std::uint64_t hash_of(const std::string& entry) const;

  // Call it for each acknowledged entry.  It warns once at most.
  void check(IdempotencyKey key, std::uint64_t hash, Position position);

 private:
  real::Client client_;
  // The member that has learned most, and how far, before the first append.
  NodeId member_;
  std::optional<Position> end_;
  // The hashes of the page that was read last.
  std::map<Position, std::uint64_t> page_;
};

}  // namespace holdfast::tools
