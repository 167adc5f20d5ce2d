#pragma once

// Unmodified LevelDB makes the contents of its files durable, but not their directory entries.  A
// power failure can therefore lose a new log file, a new table or the rename of CURRENT, together
// with the acknowledged writes in them, after the old files are already gone.  This Env syncs the
// directory before LevelDB can rely on a file name.

#include <atomic>
#include <functional>
#include <string>

#include <leveldb/env.h>

namespace holdfast::storage {

class DirectorySyncingEnv : public leveldb::EnvWrapper {
 public:
  // Syncs a directory, and returns false if the device failed.  It is called from every thread that
  // calls LevelDB, and from LevelDB's background work.
  using SyncDirectory = std::function<bool(const std::string& path)>;

  // `base` must outlive this object.
  DirectorySyncingEnv(leveldb::Env& base, SyncDirectory sync_directory);

  // These four methods fail with IOError if the directory cannot be synced, and always fail after
  // that.  The reason is that a later sync may succeed without writing what the failed sync lost.
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& name, leveldb::WritableFile** file) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status CreateDir(const std::string& name) override;

  // Does not sync the removal, because LevelDB removes a file only after its replacement is
  // durable, and ignores a file that reappears.
  //
  // After a failed sync this method removes nothing.  If the sync after a rename of CURRENT fails,
  // LevelDB assumes that the rename did not happen.  It then tries to remove the new MANIFEST,
  // although CURRENT already names that file.
  leveldb::Status RemoveFile(const std::string& name) override;

 private:
  leveldb::Status usable(const std::string& name) const;
  leveldb::Status sync_parent(const std::string& name);

  SyncDirectory sync_directory_;
  std::atomic<bool> failed_ = false;
};

// Returns the directory part of `path`: "." if it has no slash, and "/" for an entry of the root.
std::string parent_directory(const std::string& path);

}  // namespace holdfast::storage
