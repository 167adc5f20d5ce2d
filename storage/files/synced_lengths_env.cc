#include "storage/files/synced_lengths_env.h"

#include <string_view>
#include <utility>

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
  if (status.ok() && name.ends_with(".log")) {
    *file = new WatchedFile(*file, [this, name](std::uint64_t bytes) {
      const std::lock_guard lock(mutex_);
      lengths_.logs[name] = bytes;
      return leveldb::Status::OK();
    });
  }
  if (!status.ok() || !is_manifest) return status;
  files_ = {};
  unsynced_edits_.clear();
  edits_.emplace([this](std::string_view edit, bool) { files_.apply(edit); });
  const auto on_synced = [this, name](std::uint64_t bytes) {
    edits_->add(std::exchange(unsynced_edits_, {}));
    const std::lock_guard lock(mutex_);
    lengths_.manifest = name;
    lengths_.manifest_bytes = bytes;
    return leveldb::Status::OK();
  };
  *file = new WatchedFile(*file, on_synced, &unsynced_edits_);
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
