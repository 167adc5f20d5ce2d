#pragma once

// Reads the intact blocks of a LevelDB table, and says which keys the damaged blocks may hold.  It
// keeps one block and the table's index in memory.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <leveldb/env.h>

#include "storage/files/log_file.h"

namespace holdfast::storage {

class TableBlock;

// One write of one key.
struct KeyVersion {
  std::string_view key;
  // LevelDB numbers all writes of a database from 1 on, without gaps.
  std::uint64_t sequence = 0;
  // Absent for a deletion.
  std::optional<std::string_view> value{};
};

// Returns the writes of one batch of a write-ahead log, or nothing if the batch is malformed.
std::vector<KeyVersion> versions_in(std::string_view batch);

// Counts the places of a file at which the device refuses to read.  Linux reads and fails whole
// folios of its page cache, so one bad sector spoils all reads in up to 2 MiB, which count as one.
class BadPlaces {
 public:
  // Requires: `at` does not fall from call to call.
  void add(std::uint64_t at, std::uint64_t bytes) {
    constexpr std::uint64_t kLargestFolio = 2 << 20;
    if (count_ > 0 && at < spoiled_until_) return;
    ++count_;
    spoiled_until_ = at + bytes + kLargestFolio;
  }

  std::size_t count() const { return count_; }

 private:
  std::size_t count_ = 0;
  std::uint64_t spoiled_until_ = 0;
};

class TableScan {
 public:
  struct Damage {
    // The keys that the damaged parts may hold.
    std::vector<KeyRange> hidden;
    // The offsets of the blocks of which nothing could be read.
    std::set<std::uint64_t> blocks;
    // The reads of records that the device has refused twice.
    BadPlaces unreadable;
    bool has_unreadable_index = false;
    bool has_bad_index = false;

    bool any() const { return !hidden.empty(); }
  };

  // `size` and `keys` describe the table as it was written.  The blocks at the offsets `skipped`
  // count as damaged.  If the index is damaged, the blocks are found by their checksums, up to the
  // first damaged one.
  TableScan(leveldb::Env& env,
            const std::string& name,
            std::uint64_t size,
            KeyRange keys,
            std::set<std::uint64_t> skipped = {});
  ~TableScan();

  // Returns the next version, or null at the end.  It is valid until the next call.
  const KeyVersion* next();

  // Complete once next() has returned null.
  const Damage& damage() const { return damage_; }

 private:
  struct Place {
    std::uint64_t offset = 0;
    // The size of the block without its trailer (kBlockTrailerBytes).
    std::uint64_t size = 0;
    // No key of the block is higher.
    std::string limit;
  };

  bool read(std::uint64_t at, std::uint64_t count, std::string& bytes);
  bool take_index(std::string bytes, std::uint64_t size);
  void find_blocks();
  bool open_next_block();
  void hide_block();

  const KeyRange keys_;
  std::unique_ptr<leveldb::RandomAccessFile> file_;
  std::vector<Place> places_;
  // The number of blocks in `places_` that have been opened.
  std::size_t opened_ = 0;
  std::unique_ptr<TableBlock> block_;
  KeyVersion version_;
  // The key of the last version that was returned.
  std::optional<std::string> last_key_;
  // True if a version of the last opened block was returned.
  bool has_used_block_ = false;
  bool has_ended_ = false;
  Damage damage_;
};

}  // namespace holdfast::storage
