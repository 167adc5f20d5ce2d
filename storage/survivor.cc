#include "storage/survivor.h"

#include <utility>
#include <variant>

#include "storage/database.h"
#include "storage/files/overlay_env.h"
#include "storage/learned_mark.h"
#include "storage/record_cursor.h"
#include "storage/restorer.h"

namespace holdfast::storage {

struct SurvivorDirectory::Reading {
  explicit Reading(leveldb::Env& files) : overlay(&files) {}

  OverlayEnv overlay;
  std::unique_ptr<Database> database;
  Codec codec;
  // The stored votes below `learned_below` are known to be chosen.  It is the highest such position
  // that any record states.
  Position learned_below;
  std::optional<RecordCursor> records;
  // `record` is the current record, and `taken` counts its actions that have been returned.
  StoredRecord* record = nullptr;
  std::size_t taken = 0;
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
  // An empty directory is refused here, although a member would take it for a new log.
  if (!files.FileExists(path + "/CURRENT")) {
    return tl::unexpected(
        StoreError{StoreError::Kind::kForeign, path + ": there is no log in this directory"});
  }
  directory->reading_ = std::make_unique<Reading>(files);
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
  std::vector<RecordMark> marks;
  RecordCursor records(reading_->database->db(), path_, reading_->codec);
  while (true) {
    const auto record = records.next({.has_payloads = false});
    if (!record) return tl::unexpected(record.error());
    if (*record == nullptr) break;
    restorer.add(**record);
    for (const Action& action : (*record)->actions) {
      if (!action.value || !action.value->list) continue;
      survivor_.lists.push_back(action);
      marks.push_back((*record)->mark);
    }
  }
  const std::optional<Metadata>& metadata = restorer.metadata();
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
  survivor_.metadata = restored.metadata;
  survivor_.begin = restored.begin;
  survivor_.end = restored.end;
  reading_->records.emplace(reading_->database->db(), path_, reading_->codec);
  return {};
}

StoreResult<std::optional<Action>> SurvivorDirectory::next() {
  StoredRecord*& record = reading_->record;
  do {
    while (record != nullptr && reading_->taken < record->actions.size()) {
      Action& action = record->actions[reading_->taken++];
      if (record->is_run() && action.position < garbage_bound(survivor_.begin)) continue;
      action.learned = is_learned(action, record->mark, reading_->learned_below);
      return std::move(action);
    }
    const auto next = reading_->records->next_actions();
    record = next.value_or(nullptr);
    reading_->taken = 0;
    if (!next) return tl::unexpected(next.error());
  } while (record != nullptr);
  if (const auto free = refuse_locked(); !free) return tl::unexpected(free.error());
  return std::nullopt;
}

}  // namespace holdfast::storage
