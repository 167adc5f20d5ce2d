#pragma once

// A LevelDB Env (its interface to the file system) that remembers how much of the MANIFEST and of
// each write-ahead log is durable.  With that, a scrub (the background check for damage) can verify
// these files while they grow.  It also follows the edits written to the MANIFEST, so that it knows
// the files in use even if the MANIFEST on the disk gets damaged.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include <leveldb/env.h>

#include "storage/files/log_file.h"
#include "storage/files/watched_file.h"

namespace holdfast::storage {

// Serves a single database.  All methods may be called from any thread.
class SyncedLengthsEnv final : public leveldb::EnvWrapper {
 public:
  struct Lengths {
    // The path of the newest MANIFEST.
    std::string manifest;
    std::uint64_t manifest_bytes = 0;
    // The durable length of each write-ahead log, by its path.
    std::map<std::string, std::uint64_t> logs;
  };

  // `base` must outlive this object, and this object the files that it opens.
  explicit SyncedLengthsEnv(leveldb::Env& base) : EnvWrapper(&base) {}

  // Returns the present lengths.  From now until end_watch(), removed files are noted.
  Lengths begin_watch();
  void end_watch();

  // Returns true if the removal of the file has begun since begin_watch().  The file of a removed
  // log may already hold another log.
  bool was_removed(const std::string& name) const;

  // Returns what is durable of the MANIFEST and of each log, by path.
  std::map<std::string, Written> growing_files() const;

  // Returns the number of the newest write-ahead log that was created through this Env, or 0.
  std::uint64_t newest_log() const { return newest_log_; }

  // Returns the path of the newest MANIFEST.
  std::string manifest() const;

  // Returns the sizes of at most `count` tables in use, from the number `first` on.
  std::map<std::uint64_t, std::uint64_t> tables_from(std::uint64_t first, std::size_t count) const;

  // Returns the files in use according to the durable edits, and the present lengths.  Requires:
  // the database is closed.
  const Manifest& files() const { return files_; }

  const Lengths& lengths() const { return lengths_; }

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status RemoveFile(const std::string& name) override;

 private:
  std::atomic<std::uint64_t> newest_log_ = 0;
  mutable std::mutex mutex_;
  Lengths lengths_;
  std::map<std::string, Written> growing_;
  Manifest files_;
  // The bytes of the MANIFEST since its last sync.
  std::string unsynced_edits_;
  std::optional<BatchReader> edits_;
  std::optional<std::set<std::string>> removed_;
};

}  // namespace holdfast::storage
