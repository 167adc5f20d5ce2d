#pragma once

// What a search of a user's state machine covers.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/bounds.h"

#include "tools/testing/definition/definition.h"

namespace holdfast::scenarios::guest {

// Kinds of the checker's operations.  Those from kFirstCall on are Setup::calls.
constexpr std::uint8_t kElect = 0;
// The n-th repeats the n-th write, or comes before it; after the last write, the first one again.
constexpr std::uint8_t kRetry = 1;
// The oldest job in the bulk lane of the disk ends.  Free.
constexpr std::uint8_t kJob = 2;
constexpr std::uint8_t kFirstCall = 3;

constexpr std::size_t kCallKindsMax = explore::kOperationKinds - kFirstCall;

// One of the user's calls, on one key.
struct KeyedCall {
  // In Definition::calls.
  std::size_t index = 0;
  // Empty for Role::kOther.
  std::string key;
  // "append", or "append:b" for any key but the first.
  std::string name;
};

struct Setup {
  // Outlives the setup.
  const testing::Definition* definition = nullptr;
  std::uint8_t members = 3;
  std::vector<KeyedCall> calls = {};
  // Before the search all members boot, and member 1 is elected.  Then it is given these calls,
  // each when the one before has come to rest.
  std::vector<std::uint8_t> script = {};
  // What may happen from there on.
  explore::Bounds bounds = {.budget = {}, .links = explore::Links::kConnections, .where = {}};
  // Each job in the bulk lane is an event: the machine's files, and reads and deletions of the log.
  // Otherwise it ends in the step that asked for it, as the log's commits always do.
  bool slow_files = true;
  // At how many places a write may be cut.
  std::size_t tears = 1;
  // What the machine's fibers keep on their stacks follows from its digest (trails.h).
  bool trusts_digest = false;
  // For Call::draw().  None: a call that draws is not covered.
  std::optional<std::uint64_t> seed = {};
  // Histories that are taken for one state are compared.
  bool audit = false;

  // With what the script uses up, and with kJob.
  explore::Bounds whole_bounds() const;

  // Calls have numbers from 1, kind after kind, whatever the order in which they happen.
  // Requires: it is a call, or kRetry with a write in the budget.
  std::uint64_t number_of(explore::Operation operation) const;

  // Of the call with this number: its place in `calls`, and the call as its body gets it.
  std::size_t place_of(std::uint64_t number) const;
  testing::Call call_of(std::uint64_t number) const;

  const testing::CallKind& kind_of(std::size_t place) const {
    return definition->calls[calls[place].index];
  }

  // The numbers of all writes.
  std::vector<std::uint64_t> writes() const;

  // "elect", "append:b"
  std::string name_of(std::uint8_t kind) const;
};

}  // namespace holdfast::scenarios::guest
