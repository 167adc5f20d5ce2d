#include "storage/files/synced_lengths_env.h"

#include <string_view>
#include <utility>

#include "protocol/env/check.h"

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

std::map<std::string, Written> SyncedLengthsEnv::growing_files() const {
  const std::lock_guard lock(mutex_);
  return growing_;
}

std::string SyncedLengthsEnv::manifest() const {
  const std::lock_guard lock(mutex_);
  return lengths_.manifest;
}

std::map<std::uint64_t, std::uint64_t> SyncedLengthsEnv::tables_from(std::uint64_t first,
                                                                     std::size_t count) const {
  const std::lock_guard lock(mutex_);
  std::map<std::uint64_t, std::uint64_t> tables;
  for (auto at = files_.tables.lower_bound(first);
       at != files_.tables.end() && tables.size() < count;
       ++at) {
    tables.insert(tables.end(), *at);
  }
  return tables;
}

leveldb::Status SyncedLengthsEnv::NewWritableFile(const std::string& name,
                                                  leveldb::WritableFile** file) {
  const leveldb::Status status = target()->NewWritableFile(name, file);
  const bool is_manifest =
      std::string_view(name).substr(name.rfind('/') + 1).starts_with("MANIFEST-");
  if (!status.ok() || (!is_manifest && !name.ends_with(".log"))) return status;
  const auto on_synced = [this, name, is_manifest](const Written& written) {
    const std::lock_guard lock(mutex_);
    growing_[name] = written;
    if (is_manifest) {
      HOLDFAST_CHECK(edits_.has_value(), name);
      edits_->add(std::exchange(unsynced_edits_, {}));
      lengths_.manifest = name;
      lengths_.manifest_bytes = written.bytes;
    } else {
      lengths_.logs[name] = written.bytes;
    }
    return leveldb::Status::OK();
  };
  *file = new WatchedFile(*file, on_synced, is_manifest ? &unsynced_edits_ : nullptr);
  const std::lock_guard lock(mutex_);
  growing_[name] = {};
  if (!is_manifest) {
    newest_log_ = std::stoull(name.substr(name.rfind('/') + 1));
    return status;
  }
  files_ = {};
  unsynced_edits_.clear();
  edits_.emplace([this](std::string_view edit, bool) { files_.apply(edit); });
  return status;
}

leveldb::Status SyncedLengthsEnv::RemoveFile(const std::string& name) {
  {
    const std::lock_guard lock(mutex_);
    lengths_.logs.erase(name);
    growing_.erase(name);
    if (removed_) removed_->insert(name);
  }
  return target()->RemoveFile(name);
}

}  // namespace holdfast::storage
