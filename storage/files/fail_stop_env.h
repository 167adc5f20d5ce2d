#pragma once

// Keeps errors from LevelDB, which does not stop at them.  After a write that failed the next one,
// perhaps of another thread, may succeed and stand behind a hole in the log; and if a write fails
// while somebody waits for a compaction, LevelDB 1.23 reads through a null pointer.
//
// After the first change that fails, the files are no longer changed.  LevelDB carries on in memory
// and is told that every write succeeded, so its owner must check failure() before it relies on
// one.

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <leveldb/env.h>

namespace holdfast::storage {

class FailStopEnv final : public leveldb::EnvWrapper {
 public:
  // `base` must outlive this.
  explicit FailStopEnv(leveldb::Env& base) : EnvWrapper(&base) {}

  // Why the first change failed; OK: none has.  From any thread.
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

  // Makes a change, unless one has failed.
  template <typename Change>
  void change(Change make);
  template <typename Open>
  leveldb::WritableFile* begin(const std::string& name, Open open);

  std::atomic<bool> failed_ = false;
  mutable std::mutex mutex_;
  leveldb::Status failure_;
  // LevelDB reads a table as soon as it is written.  These are the last one, and all that were
  // written since a change failed.
  std::map<std::string, Bytes> tables_;
};

}  // namespace holdfast::storage
