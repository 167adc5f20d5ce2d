#pragma once

// A scrub is the background check of a store for damage.  This part of it checks what a walk over
// the records does not read from the disk, because LevelDB has it in memory: CURRENT, the MANIFEST,
// the write-ahead logs, and the indexes and footers of the tables.

#include <cstddef>
#include <deque>
#include <string>

#include <leveldb/status.h>

#include "storage/files/file_checks.h"
#include "storage/files/synced_lengths_env.h"

namespace holdfast::storage {

// One pass over the files that are in use when it begins.  A file that LevelDB removes meanwhile is
// passed over.
class FileScrub {
 public:
  // Requires: the database in `directory` is open on `env`, and has no other FileScrub.
  FileScrub(SyncedLengthsEnv& env, std::string directory);

  ~FileScrub() { env_.end_watch(); }

  FileScrub(const FileScrub&) = delete;
  FileScrub& operator=(const FileScrub&) = delete;

  // Checks about `budget` more bytes.  The call after a failed read repeats that read.
  leveldb::Status advance(std::size_t budget);

  bool is_done() const { return logs_.empty() && manifest_.tables.empty(); }

 private:
  leveldb::Status check_current();
  leveldb::Status check_next_log(std::size_t& budget);
  leveldb::Status check_next_table(std::size_t& budget);

  SyncedLengthsEnv& env_;
  const std::string directory_;
  // The expected contents of the file CURRENT.  Empty once that file has been checked.
  std::string current_;
  // The MANIFEST, and then the write-ahead logs.  Checked ones are removed.
  std::deque<LogFileScan> logs_;
  // Checked tables are removed.
  Manifest manifest_;
};

}  // namespace holdfast::storage
