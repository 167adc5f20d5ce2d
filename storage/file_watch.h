#pragma once

// A member works through open descriptors and from memory, so it would not notice that somebody
// removes, empties or replaces one of its files.  This class looks the files up by their names.

#include <cstdint>
#include <string>
#include <utility>

#include <leveldb/status.h>

#include "storage/files/synced_lengths_env.h"

namespace holdfast::storage {

enum class Look : std::uint8_t {
  // Reads the two ends of the MANIFEST and of each log, and the sizes of the next 1,000 tables.
  kQuick,
  // Reads all of the MANIFEST and of each log, and the sizes of all tables.
  kThorough,
};

class FileWatch {
 public:
  // `env` must outlive this object.
  FileWatch(SyncedLengthsEnv& env, std::string directory)
      : env_(env),
        directory_(std::move(directory)) {}

  // Fails with a corruption if a file in use is not what the store has written.  A read that fails
  // is left to the scrub.  Requires: the database is open on `env`, and calls do not overlap.
  leveldb::Status look(Look how);

 private:
  leveldb::Status check_growing(const std::string& name, const Written& written, Look how);
  leveldb::Status check_synced(const std::string& log, std::uint64_t bytes);
  leveldb::Status check_current();
  leveldb::Status check_tables(Look how);

  SyncedLengthsEnv& env_;
  const std::string directory_;
  std::uint64_t next_table_ = 0;
};

}  // namespace holdfast::storage
