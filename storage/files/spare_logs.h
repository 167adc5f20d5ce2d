#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "protocol/env/files.h"

#include "storage/files/log_sectors.h"

namespace holdfast::storage {

// Logs of one database that are no longer needed, to be written over by the next ones
// (log_sectors.h).
//
// LevelDB begins a log with each memtable and removes the one before it.  The blocks of a removed
// file are given back to the disk, which may take longer than many syncs, and a new one needs new
// blocks.  In a file that is there, a sync writes bytes and nothing else.
//
// What another life left behind has a name by which LevelDB removes it (000007.dbtmp).  From any
// thread.
class SpareLogs {
 public:
  // Larger ones are removed.
  static constexpr std::uint64_t kBytesMax = 64 << 20;
  // A member that catches up begins two logs one right after the other.
  static constexpr std::size_t kLogsMax = 2;

  struct Spare {
    std::unique_ptr<OpenFile> file;
    std::uint64_t bytes = 0;
    // Of the log that was begun in it.
    Generation generation = 0;
  };

  explicit SpareLogs(Files& files) : files_(files) {}

  // Takes over a log that nobody needs any more, and begins the next one in it.  False: it does
  // not, and the file is there as it was.  Where that cannot be written, it removes the file.
  bool keep(const std::string& log);

  // Gives one of them the name `log`; nothing if there is none.
  std::optional<Spare> take(const std::string& log);

  // Whether the file is one of these, by its whole path.
  bool has(const std::string& name) const;

 private:
  Files& files_;
  mutable std::mutex mutex_;
  // By the whole path.  Nothing while the next log is begun in it.
  std::map<std::string, std::optional<Spare>> kept_;
};

}  // namespace holdfast::storage
