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

class TableScan {
 public:
  struct Damage {
    // The keys that the damaged parts may hold.
    std::vector<KeyRange> hidden;
    // The offsets of the blocks of which nothing could be read.
    std::set<std::uint64_t> blocks;
    // The number of reads that the device has refused twice.
    std::size_t failed_reads = 0;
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
