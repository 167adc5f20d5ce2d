#pragma once

// Repairs damaged tables in place (docs/internals/proofs.md, 15).  Each is replaced by a copy of
// its intact records.  Before that, one batch puts right what the missing records would change: it
// deletes the older versions that they hid, and stores the member's state again.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <leveldb/write_batch.h>

#include "storage/leveldb_store.h"
#include "storage/repair/rebuild.h"
#include "storage/repair/salvage.h"

namespace holdfast::storage {

struct TableRepair {
  // The new contents of each damaged table, by its path.
  std::map<std::string, std::string> tables{};
  leveldb::WriteBatch batch{};
  KnownState before{};
  KnownState after{};
  Rebuilt result{};
};

// Tries the repair out in memory, and changes no file.  Returns nullopt if the damage needs a whole
// copy, or if `salvage` has found none.  Fails if the device refuses a read.
StoreResult<std::optional<TableRepair>> plan_table_repair(leveldb::Env& env,
                                                          const std::string& path,
                                                          const Salvage& salvage,
                                                          const LevelDbOptions& options);

// Writes the new tables under temporary names, and then the batch.  Replacement::swap_table() does
// the rest.  After an error the store still knows its state, and the repair can be repeated.
StoreResult<void> write_table_repair(leveldb::Env& env,
                                     const std::string& path,
                                     TableRepair& repair,
                                     const DatabaseOptions& options);

}  // namespace holdfast::storage
