#include "storage/survivor.h"

#include <utility>
#include <variant>

#include "storage/database.h"
#include "storage/files/overlay_env.h"
#include "storage/learned_mark.h"
#include "storage/record_check.h"
#include "storage/restorer.h"

namespace holdfast::storage {
namespace {

std::unique_ptr<leveldb::Iterator> iterate(Database& database) {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  std::unique_ptr<leveldb::Iterator> records(database.db().NewIterator(options));
  records->SeekToFirst();
  return records;
}

}  // namespace

struct SurvivorDirectory::Reading {
  Reading(leveldb::Env& files, const std::string& path) : overlay(&files), check(path, codec) {}

  OverlayEnv overlay;
  std::unique_ptr<Database> database;
  Codec codec;
  RecordCheck check;
  // The highest mark of any record.
  Position learned_below;
  std::unique_ptr<leveldb::Iterator> records;
};

SurvivorDirectory::SurvivorDirectory(std::string path, LockProbe locked)
    : path_(std::move(path)),
      locked_(std::move(locked)) {}

SurvivorDirectory::~SurvivorDirectory() = default;

StoreResult<std::unique_ptr<SurvivorDirectory>> SurvivorDirectory::open(leveldb::Env& files,
                                                                        const std::string& path,
                                                                        LockProbe locked) {
  std::unique_ptr<SurvivorDirectory> directory(new SurvivorDirectory(path, std::move(locked)));
  if (const auto free = directory->refuse_locked(); !free) return tl::unexpected(free.error());
  // An empty directory is a new log for a member, and no survivor.
  if (!files.FileExists(path + "/CURRENT")) {
    return tl::unexpected(
        StoreError{StoreError::Kind::kForeign, path + ": there is no log in this directory"});
  }
  directory->reading_ = std::make_unique<Reading>(files, directory->path_);
  auto database = Database::open(directory->reading_->overlay, path, DatabaseOptions{});
  if (!database) return tl::unexpected(database.error());
  directory->reading_->database = std::move(*database);
  if (const auto read = directory->survey(); !read) return tl::unexpected(read.error());
  return directory;
}

StoreResult<void> SurvivorDirectory::refuse_locked() const {
  const auto why = locked_(path_);
  if (!why) return {};
  return tl::unexpected(StoreError{StoreError::Kind::kLocked, path_ + ": " + *why});
}

StoreResult<void> SurvivorDirectory::survey() {
  Restorer restorer;
  std::optional<Metadata> metadata;
  std::vector<RecordMark> marks;
  const auto records = iterate(*reading_->database);
  for (; records->Valid(); records->Next()) {
    auto entry = reading_->check.outline(view(records->key()), view(records->value()));
    if (!entry) return tl::unexpected(entry.error());
    if (std::holds_alternative<Metadata>(*entry)) {
      metadata = std::get<Metadata>(std::move(*entry));
      continue;
    }
    const Action& action = std::get<Action>(*entry);
    restorer.add(action, reading_->check.mark());
    if (!action.value || !action.value->list) continue;
    survivor_.lists.push_back(action);
    marks.push_back(reading_->check.mark());
  }
  if (!records->status().ok()) {
    return tl::unexpected(store_error(records->status(), path_, "reading records"));
  }
  if (!metadata || metadata->cluster == 0) {
    return tl::unexpected(
        StoreError{StoreError::Kind::kForeign, path_ + ": is not the log of a member of holdfast"});
  }
  reading_->learned_below = restorer.learned_below();
  for (std::size_t i = 0; i < marks.size(); ++i) {
    Action& action = survivor_.lists[i];
    action.learned = is_learned(action, marks[i], reading_->learned_below);
  }
  const Restored restored = restorer.take(*metadata);
  survivor_.name = path_;
  survivor_.metadata = *std::move(metadata);
  survivor_.begin = restored.begin;
  survivor_.end = restored.end;
  reading_->records = iterate(*reading_->database);
  return {};
}

StoreResult<std::optional<Action>> SurvivorDirectory::next() {
  leveldb::Iterator& records = *reading_->records;
  while (records.Valid()) {
    auto entry = reading_->check.whole(view(records.key()), view(records.value()));
    if (!entry) return tl::unexpected(entry.error());
    records.Next();
    if (std::holds_alternative<Metadata>(*entry)) continue;
    Action& action = std::get<Action>(*entry);
    action.learned = is_learned(action, reading_->check.mark(), reading_->learned_below);
    return std::move(action);
  }
  if (!records.status().ok()) {
    return tl::unexpected(store_error(records.status(), path_, "reading records"));
  }
  if (const auto free = refuse_locked(); !free) return tl::unexpected(free.error());
  return std::nullopt;
}

}  // namespace holdfast::storage
