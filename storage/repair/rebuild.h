#pragma once

// Writes what a damaged store still holds into a new store, and decides whether the member keeps
// its vote (docs/internals/proofs.md, 15).  It knows nothing of files, so the model checker runs
// it too.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/known_state.h"
#include "storage/rescue.h"

namespace holdfast::storage {

struct Remains {
  // Null if the member does not know its state.
  const KnownState* state = nullptr;
  // The newest metadata and the highest `begin` that are left.  Unused if there is a state.
  std::optional<Metadata> metadata{};
  Begin begin{};
  // The intact records, as Salvage::records() returns them.
  SurvivorRecords& records;
};

struct Rebuilt {
  // The learned positions that the new store has.
  std::uint64_t kept = 0;
  // The learned positions that it lacks.  Empty without a state, because they are unknown.
  IntervalSet lost{};
  // False if the member has to recover as after a lost disk.
  bool keeps_state = false;
  // The names of the tables that were repaired in place (table_repair.h).  Empty after a whole
  // copy.
  std::vector<std::string> tables{};
};

// Copies `remains` into `target`, which gets format 4 or later.  After an error the copy is
// incomplete.  Requires: `target` is open and empty.
StoreResult<Rebuilt> rebuild(const Remains& remains, ReplicaStore& target);

// Returns true if a directory with this metadata has nothing left to fetch or to recover.
bool is_repaired(const Metadata& metadata);

}  // namespace holdfast::storage
