#pragma once

// Recycles the files of LevelDB's write-ahead logs.

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "protocol/env/files.h"

#include "storage/files/log_sectors.h"

namespace holdfast::storage {

// Keeps the files of one database's obsolete logs, so that later logs can overwrite them
// (log_sectors.h).
//
// LevelDB starts a new log for each memtable and removes the previous one.  Freeing the blocks of a
// removed file can take longer than many syncs, and a new file has to allocate new blocks.  In an
// existing file, a sync only writes the data.
//
// Spare files are named like LevelDB's temporary files (000007.dbtmp), so LevelDB removes those
// that an earlier process left behind.  All methods may be called from any thread.
class SpareLogs {
 public:
  // Files larger than this are not kept.
  static constexpr std::uint64_t kBytesMax = 64 << 20;
  // The maximum number of spare files.  It is 2 because a replica that is fetching missed entries
  // starts two write-ahead logs in quick succession.
  static constexpr std::size_t kLogsMax = 2;

  struct Spare {
    std::unique_ptr<OpenFile> file;
    std::uint64_t bytes = 0;
    // The generation of the empty log that has been started in the file.  Generations count the
    // logs written to one file (log_sectors.h).
    Generation generation = 0;
  };

  explicit SpareLogs(Files& files) : files_(files) {}

  // Takes over the obsolete log file `log`: renames it and starts an empty log in it, or removes it
  // if that write fails.  Returns false if it does not take over the file, which is then unchanged.
  bool keep(const std::string& log);

  // Renames a spare file to `log` and returns it.  Returns nullopt if no spare file is available.
  std::optional<Spare> take(const std::string& log);

  // Returns true if `name`, a full path, is one of the spare files.
  bool has(const std::string& name) const;

 private:
  Files& files_;
  mutable std::mutex mutex_;
  // The spare files by full path.  The value is nullopt while keep() is still preparing the file.
  std::map<std::string, std::optional<Spare>> kept_;
};

}  // namespace holdfast::storage
