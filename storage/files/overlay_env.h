#pragma once

// A LevelDB Env (its interface to the file system) that keeps files in memory, optionally as an
// overlay on another Env.  The underlying Env is only read.  LevelDB writes even when it merely
// opens a database, and with this overlay it can read a directory without modifying it.  File locks
// also exist only in the overlay.
//
// Background work runs on a thread of the underlying Env, or of Env::Default() if there is none.

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <leveldb/env.h>

namespace holdfast::storage {

class OverlayEnv : public leveldb::EnvWrapper {
 public:
  // Creates an empty in-memory file system with no underlying Env.
  OverlayEnv();
  // Creates an overlay on `below`, which must outlive this object.
  explicit OverlayEnv(leveldb::Env* below);

  ~OverlayEnv() override;

  // Returns the contents of every in-memory file, by name.
  std::map<std::string, std::string> files() const;
  // Creates or replaces an in-memory file, and treats its contents as synced.
  void put(const std::string& name, std::string bytes);
  // Simulates a power failure by discarding all unsynced bytes.  Requires: no file is open.
  void power_fail();

  leveldb::Status NewSequentialFile(const std::string& name,
                                    leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& name, leveldb::WritableFile** file) override;
  bool FileExists(const std::string& name) override;
  leveldb::Status GetChildren(const std::string& directory,
                              std::vector<std::string>* names) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status CreateDir(const std::string& name) override;
  leveldb::Status RemoveDir(const std::string& name) override;
  leveldb::Status GetFileSize(const std::string& name, std::uint64_t* size) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status LockFile(const std::string& name, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;
  leveldb::Status NewLogger(const std::string& name, leveldb::Logger** logger) override;

 private:
  struct Data;

  // Returns true if only the underlying Env can have the file.  It is then read without a copy.
  bool is_below(const std::string& name) const;
  // Finds the in-memory file `name`, first copying it from the underlying Env if necessary.
  leveldb::Status find(const std::string& name, std::shared_ptr<Data>& data);
  leveldb::Status open(const std::string& name, std::shared_ptr<Data>& data);

  leveldb::Env* below_;
  mutable std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Data>> files_;
  // The files of the underlying Env that have been removed in the overlay.
  std::set<std::string> removed_;
  std::set<std::string> locked_;
};

// Reads the whole file `name` into `bytes`.
leveldb::Status read_file(leveldb::Env& env, const std::string& name, std::string& bytes);

}  // namespace holdfast::storage
