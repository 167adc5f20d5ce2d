#pragma once

// Walks over the records of a database in the order of their keys, and checks each one.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "storage/database.h"
#include "storage/record_check.h"

namespace holdfast::storage {

// The options of every read: blocks are verified, and not cached.
leveldb::ReadOptions read_options();

// Returns the error for a seek that has landed on a lower key than the one it looked for.  A
// damaged index of a table can cause that, because LevelDB verifies the index only when it opens
// the table.
leveldb::Status misled(const leveldb::Slice& key);

class RecordCursor {
 public:
  // The cursor starts before the first record, and sees no later writes.  The arguments must
  // outlive it.
  RecordCursor(leveldb::DB& db, const std::string& path, Codec& codec);

  // The next record will be the one that holds `position`, or else the first one above.
  void seek(Position position);

  // The next record will be the newest summary.  Returns false if there is none.
  StoreResult<bool> seek_last_summary();

  // Returns the next record, which is valid until the next call, or null at the end.  After an
  // error, the next call goes on behind the damage.
  StoreResult<StoredRecord*> next(const RunPart& wanted = {});

  // Like next(), but passes over the metadata, notes and summaries.
  StoreResult<StoredRecord*> next_actions(const RunPart& wanted = {});

  // The size of the records that have been returned.
  std::uint64_t bytes() const { return bytes_; }

 private:
  StoreResult<bool> advance();
  StoreResult<StoredRecord*> decode(const RunPart& wanted);

  const std::string& path_;
  RecordCheck check_;
  const std::unique_ptr<leveldb::Iterator> it_;
  // The key at which the next call starts; absent if it takes the following record.
  std::optional<std::string> sought_ = "";
  // True if `it_` is at a record that follows damage, and has not been returned.
  bool is_held_ = false;
  bool has_reported_ = false;
  // The last position of the last record since seek().
  std::optional<Position> last_;
  StoredRecord record_;
  std::uint64_t bytes_ = 0;
};

}  // namespace holdfast::storage
