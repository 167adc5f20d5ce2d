#include "storage/files/synced_lengths_env.h"

#include <string_view>

#include "storage/files/watched_file.h"

namespace holdfast::storage {

SyncedLengthsEnv::Lengths SyncedLengthsEnv::begin_watch() {
  const std::lock_guard lock(mutex_);
  removed_.emplace();
  return lengths_;
}

void SyncedLengthsEnv::end_watch() {
  const std::lock_guard lock(mutex_);
  removed_.reset();
}

bool SyncedLengthsEnv::was_removed(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  return removed_ && removed_->contains(name);
}

leveldb::Status SyncedLengthsEnv::NewWritableFile(const std::string& name,
                                                  leveldb::WritableFile** file) {
  const leveldb::Status status = target()->NewWritableFile(name, file);
  const bool is_manifest =
      std::string_view(name).substr(name.rfind('/') + 1).starts_with("MANIFEST-");
  if (!status.ok() || (!is_manifest && !name.ends_with(".log"))) return status;
  *file = new WatchedFile(*file, [this, name, is_manifest](std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    if (is_manifest) lengths_.manifest = name;
    (is_manifest ? lengths_.manifest_bytes : lengths_.logs[name]) = bytes;
    return leveldb::Status::OK();
  });
  return status;
}

leveldb::Status SyncedLengthsEnv::RemoveFile(const std::string& name) {
  {
    const std::lock_guard lock(mutex_);
    lengths_.logs.erase(name);
    if (removed_) removed_->insert(name);
  }
  return target()->RemoveFile(name);
}

}  // namespace holdfast::storage
