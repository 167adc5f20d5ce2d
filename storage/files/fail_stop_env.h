#pragma once

// A LevelDB Env (its interface to the file system) that stops modifying files after the first
// error, and hides that error from LevelDB.  LevelDB does not stop at errors by itself.  After a
// failed write, the next write, perhaps from another thread, may succeed and leave a hole in the
// write-ahead log.  And if a write fails while a thread waits for a compaction, LevelDB 1.23
// dereferences a null pointer.
//
// After the first error, LevelDB continues in memory, and every write appears to succeed.  The
// owner of the database must therefore check failure() before it relies on a write.

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <leveldb/env.h>

namespace holdfast::storage {

class FailStopEnv final : public leveldb::EnvWrapper {
 public:
  // `base` must outlive this object.
  explicit FailStopEnv(leveldb::Env& base) : EnvWrapper(&base) {}

  // Returns the first error, or OK if no file operation has failed.  It may be called from any
  // thread.
  leveldb::Status failure() const;

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** file) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status CreateDir(const std::string& name) override;

 private:
  class Writer;
  class TableReader;
  using Bytes = std::shared_ptr<std::string>;

  // Runs the file operation `make` and records its error.  Does nothing if an earlier operation
  // failed.
  template <typename Change>
  void change(Change make);
  template <typename Open>
  leveldb::WritableFile* begin(const std::string& name, Open open);

  std::atomic<bool> failed_ = false;
  mutable std::mutex mutex_;
  leveldb::Status failure_;
  // In-memory copies of the most recently written table and of all tables written since the first
  // error.  They are read only after an error, because LevelDB reads each table that it writes.
  std::map<std::string, Bytes> tables_;
};

}  // namespace holdfast::storage
