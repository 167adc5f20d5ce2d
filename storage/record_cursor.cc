#include "storage/record_cursor.h"

#include <utility>

#include "protocol/env/check.h"

#include "storage/key_format.h"

namespace holdfast::storage {

leveldb::ReadOptions read_options() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  return options;
}

leveldb::Status misled(const leveldb::Slice& key) {
  return leveldb::Status::Corruption("the damaged index of a table leads to another record", key);
}

RecordCursor::RecordCursor(leveldb::DB& db, const std::string& path, Codec& codec)
    : path_(path),
      check_(path, codec),
      it_(db.NewIterator(read_options())) {}

void RecordCursor::seek(Position position) {
  sought_ = RecordKey(position).view();
  last_.reset();
}

StoreResult<bool> RecordCursor::seek_last_summary() {
  const auto is_summary = [](std::string_view key) {
    return key.ends_with(kSummarySuffix) && place_of(key);
  };
  for (it_->SeekToLast(); it_->Valid() && !is_summary(view(it_->key()));)
    it_->Prev();
  if (!it_->status().ok())
    return tl::unexpected(store_error(it_->status(), path_, "reading records"));
  sought_ = it_->Valid() ? it_->key().ToString() : "";
  last_.reset();
  return it_->Valid();
}

// LevelDB skips a damaged block, and reports that only in the iterator's status.
StoreResult<bool> RecordCursor::advance() {
  if (const auto key = std::exchange(sought_, std::nullopt)) {
    it_->Seek(*key);
    if (it_->Valid() && view(it_->key()) < *key)
      return tl::unexpected(store_error(misled(it_->key()), path_, "reading records"));
  } else if (!is_held_ && it_->Valid()) {
    it_->Next();
  }
  is_held_ = !has_reported_ && !it_->status().ok();
  if (!is_held_) return it_->Valid();
  has_reported_ = true;
  return tl::unexpected(store_error(it_->status(), path_, "reading records"));
}

StoreResult<StoredRecord*> RecordCursor::decode(const RunPart& wanted) {
  HOLDFAST_REQUIRE(it_->Valid() && !sought_);
  const std::string_view key = view(it_->key());
  bytes_ += key.size() + it_->value().size();
  if (auto done = check_.decode(key, view(it_->value()), wanted, record_); !done)
    return tl::unexpected(std::move(done.error()));
  if (!record_.has_positions()) return &record_;
  if (last_ >= record_.positions.first)
    return check_.refuse(
        StoreError::Kind::kCorrupt, key, "shares a position with the record before");
  last_ = record_.positions.last;
  return &record_;
}

StoreResult<StoredRecord*> RecordCursor::next(const RunPart& wanted) {
  const auto is_there = advance();
  if (!is_there) return tl::unexpected(is_there.error());
  return *is_there ? decode(wanted) : nullptr;
}

StoreResult<StoredRecord*> RecordCursor::next_actions(const RunPart& wanted) {
  while (true) {
    const auto is_there = advance();
    if (!is_there) return tl::unexpected(is_there.error());
    if (!*is_there) return nullptr;
    const std::string_view key = view(it_->key());
    if (key != kMetadataKey && !key.ends_with(kSummarySuffix) && !key.ends_with(kNoteSuffix))
      return decode(wanted);
  }
}

}  // namespace holdfast::storage
