#pragma once

// The file SYNCED says how much of the write-ahead logs is durable.  Without it, damage at the end
// of a log looks like a write that a crash left unfinished (docs/internals/storage.md, Opening).
//
// The file is overwritten after each sync of a log, but is not synced itself.  So it never claims
// more than is durable, and it is exact unless the power has failed.  Each opening of a database
// makes all its logs obsolete.  What the file says of an obsolete log is ignored.

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include <leveldb/env.h>

#include "protocol/env/files.h"

namespace holdfast::storage {

inline constexpr const char* kSyncedName = "SYNCED";

struct Synced {
  struct Log {
    std::uint64_t number = 0;
    // The durable length as LevelDB sees it, without the tags on the sectors (log_sectors.h).
    std::uint64_t bytes = 0;
  };

  // The newest log, and the one before it, which is in use until its table is written.
  std::array<Log, 2> logs{};
  // True if the store was closed without an error.
  bool is_closed = false;

  // Returns 0 for a log of which nothing is known.
  std::uint64_t bytes_of(std::uint64_t number) const;
};

// Returns an empty Synced if the file is missing, damaged or unreadable.
Synced read_synced(leveldb::Env& env, const std::string& directory);

// Writes the file for one database.  Calls must not overlap.  Each returns 0 or an errno value.
class SyncedFile {
 public:
  // `files` must outlive this object.
  explicit SyncedFile(Files& files) : files_(files) {}

  // Call this before the log at the path `log` is created.  The first call creates the file if
  // necessary, but keeps what it says: the logs of the last process are still in use.
  int begin_log(const std::string& log);

  // The first `bytes` of the newest log are durable.  Requires: begin_log() has succeeded.
  int on_synced(std::uint64_t bytes);

  // Durably notes that the store was closed.  Requires: begin_log() has succeeded.
  int close();

  const std::string& path() const { return path_; }

 private:
  int open();
  int write();

  Files& files_;
  std::string path_;
  std::unique_ptr<OpenFile> file_;
  Synced synced_;
};

}  // namespace holdfast::storage
