#pragma once

// Opens a LevelDB database with the checks that a replica needs.  It never creates a new database
// over the remains of an old one, and never silently drops acknowledged data.  An unfinished write
// at the end of a file, as a crash leaves it, is not treated as damage.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/options.h>

#include "protocol/model/replica_store.h"

#include "storage/files/null_logger.h"

namespace holdfast::storage {

struct LogScan;

inline std::string_view view(const leveldb::Slice& slice) {
  return {slice.data(), slice.size()};
}

// The compression of new tables.  Existing tables can be read with either setting.
enum class Compression : std::uint8_t { kNone, kSnappy };

struct DatabaseOptions {
  // The size of LevelDB's memtable.  Must be at least 64 KiB, because LevelDB would silently raise
  // a smaller value.
  std::size_t write_buffer_bytes = 4 << 20;
  Compression compression = Compression::kNone;
};

// An Env that makes chosen files appear shorter than they are, to hide an unfinished write at their
// end from LevelDB.  The files themselves are not changed.  It also reports a short read from a
// table, and impossible numbers in its footer, as corruption.
class ShortenedFilesEnv : public leveldb::EnvWrapper {
 public:
  explicit ShortenedFilesEnv(leveldb::Env& base) : EnvWrapper(&base) {}

  void shorten(const std::string& name, std::uint64_t bytes) { ends_[name] = bytes; }

  bool any() const { return !ends_.empty(); }

  bool is_shortened(const std::string& name) const { return ends_.contains(name); }

  leveldb::Status NewSequentialFile(const std::string& name,
                                    leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** file) override;

 private:
  std::map<std::string, std::uint64_t> ends_;
};

// An open database, together with the objects that it needs while it is open.
class Database {
 public:
  // Opens or creates the database in `path`.  An unfinished write is skipped and reported in
  // notes().
  static StoreResult<std::unique_ptr<Database>> open(leveldb::Env& env,
                                                     const std::string& path,
                                                     const DatabaseOptions& options);

  leveldb::DB& db() { return *db_; }

  // Returns messages about what open() found that is not an error.
  const std::vector<std::string>& notes() const { return notes_; }

  // Returns true if the last process that opened the database is known to have closed it.
  bool was_closed() const { return was_closed_; }

 private:
  struct WrittenLog {
    std::string name;
    // True if the record lengths in the file's last written block are consistent with where its
    // data ends (lengths_add_up() in files/log_file.h).  Blocks that contain only zeros do not
    // count as written.
    bool adds_up = false;
  };

  Database(leveldb::Env& env, std::string path) : path_(std::move(path)), view_(env) {}

  StoreResult<void> recognise(leveldb::Env& env);
  StoreResult<void> check_tails();
  StoreResult<void> check_log_tails(const std::map<std::uint64_t, WrittenLog>& logs);
  StoreResult<void> check_manifest(const std::string& name);
  StoreResult<void> check_synced();
  StoreResult<void> leave_out_unfinished(const std::string& name);
  StoreResult<void> leave_out_unfinished(const std::string& name, const LogScan& scan);
  leveldb::Status open_leveldb(const DatabaseOptions& options);

  // Returns the write-ahead logs in use, by file number.  A log that was created but never written
  // to contains only zeros and is omitted.
  StoreResult<std::map<std::uint64_t, WrittenLog>> logs();
  StoreResult<std::string> manifest();
  // Computes WrittenLog::adds_up for the write-ahead log `name`.  Returns nullopt if the log is
  // empty.
  StoreResult<std::optional<bool>> end_adds_up(const std::string& name);

  std::string path_;
  NullLogger logger_;
  ShortenedFilesEnv view_;
  std::vector<std::string> notes_;
  // The number of the oldest write-ahead log in use, according to the MANIFEST.
  std::uint64_t oldest_log_ = 0;
  bool was_closed_ = false;
  std::unique_ptr<leveldb::DB> db_;
};

// The kinds of files in a LevelDB directory, as told by their names.
enum class FileKind : std::uint8_t { kCurrent, kLock, kInfoLog, kManifest, kLog, kTable, kTemp };

struct FileName {
  FileKind kind;
  std::uint64_t number = 0;
};

// Returns nullopt if `name` is not the name of a LevelDB file.
std::optional<FileName> parse_file_name(std::string_view name);

// Converts a failed LevelDB status into a StoreError.  `doing` follows the word "while" in the
// message, for example "reading records".
StoreError store_error(const leveldb::Status& status,
                       const std::string& path,
                       std::string_view doing);

// Returns true for the error EIO, which is how a bad sector appears.
bool is_device_error(const StoreError& error);

}  // namespace holdfast::storage
