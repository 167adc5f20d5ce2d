#pragma once

// Implements the commands `holdfast check` and `holdfast dump`: reads a replica's LevelDB store
// that no process has open, without modifying it, and reports every problem in it.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <leveldb/env.h>

#include "protocol/model/interval_set.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// The severity of a finding, in ascending order.
enum class Severity : std::uint8_t {
  kNote,        // normal after a crash
  kDamaged,     // a file or record differs from what was written
  kUnreadable,  // an I/O error or missing permissions prevent reading
  kForeign,     // the directory holds something other than a replica's store
  kLocked,      // a process has the directory open
};

struct Finding {
  Severity severity = Severity::kNote;
  // The message, which names the affected file or record.
  std::string text;
  // These two have the same meaning as in StoreError.
  int error_number = 0;
  StoreError::Cause cause = StoreError::Cause::kNone;
};

struct Inspection {
  std::string directory;
  std::vector<Finding> findings;

  // The metadata record, if it could be read.  This and the following fields are filled in even if
  // other parts of the store are damaged.
  std::optional<Metadata> metadata;
  // Every intact record in ascending order of position, including those below `begin`, the first
  // position that is not truncated.
  std::vector<Action> records;
  Begin begin;
  std::optional<Position> end;
  // The positions in [begin, end] that have no record.
  std::vector<Interval> holes;
  std::size_t unlearned = 0;
  // The number of positions that have an intact record.
  std::size_t record_count = 0;
  // How many of these positions are stored in runs, the records that hold several entries.
  std::size_t in_runs = 0;

  Severity worst() const;
};

// Returns a message if the directory `path` is in use, or nullopt if it is not.
using LockProbe = std::function<std::optional<std::string>(const std::string& path)>;

// A LockProbe that asks the kernel which process holds LevelDB's lock, without taking the lock.  It
// does not detect locks held by the calling process.
std::optional<std::string> posix_lock_probe(const std::string& path);

// Whether the output is only a summary or also lists every record.
enum class Detail : std::uint8_t { kSummary, kRecords };

// Inspects the store in the directory `path`.  It only reads from `files`.  With kSummary,
// Inspection::records stays empty, so that a long log needs little memory.
Inspection inspect(leveldb::Env& files,
                   const std::string& path,
                   const LockProbe& locked,
                   Detail detail = Detail::kRecords);

// Gets an intact record, and the inspection, which lacks only some findings yet.  Returns false if
// it wants no further record.
using RecordSink = std::function<bool(const Inspection& inspection, Action record)>;

// Like inspect() with kRecords, but gives the records to `sink` instead of keeping them.
Inspection inspect(leveldb::Env& files,
                   const std::string& path,
                   const LockProbe& locked,
                   const RecordSink& sink);

// Returns the exit code for the worst finding: 0 if the store is intact, 3 for kDamaged, 4 for
// kForeign, 5 for kLocked and 10 for kUnreadable.
int exit_code(const Inspection& inspection);

}  // namespace holdfast::storage
