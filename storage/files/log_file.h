#pragma once

// Scans files in LevelDB's log format for damage.  Write-ahead logs and MANIFESTs use this format.
// A file consists of 32 KiB blocks of records, each with a masked CRC-32C, a length and a type.  A
// batch (the data of one write to LevelDB) that does not fit into its block is split into
// fragments.
//
// LevelDB's own reader stops silently at a length that runs past the end of the file, because an
// unfinished write looks like that.  But a flipped bit in a length looks the same, and every
// acknowledged batch after it would be silently lost.  The two cases can be distinguished because
// our store syncs every batch before it writes the next.  An unfinished write is therefore always
// at the end of its file, and a bad record that is followed by an intact batch is real damage.
// So is a bad record whose sectors have all been written.
//
// A log may be written over preallocated zeros, so zeros at the end of a file are neither data nor
// damage.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace holdfast::storage {

inline constexpr std::size_t kLogBlockBytes = 32'768;

struct LogDamage {
  // The file offset of the first record that is not intact.
  std::size_t offset = 0;
  std::string text;
  // True if an intact batch begins somewhere after the damage.
  bool intact_behind = false;
  // True if all of the record is known to have reached the disk.  scan_log_file() sets it.
  bool is_whole = false;

  bool may_be_unfinished() const { return !intact_behind && !is_whole; }
};

struct LogScan {
  // The file offset of the end of the last complete batch before any damage.
  std::size_t intact_bytes = 0;
  std::size_t batches = 0;
  // The first damage, if there is any.  A fragmented batch that is cut off at the very end of the
  // file, after an intact fragment, does not count as damage.
  std::optional<LogDamage> damage;
  // How many bytes were scanned, and whether all of them are zeros.
  std::size_t bytes = 0;
  bool is_blank = true;
};

// Scans a file block by block, so that its size does not matter, and verifies every checksum.
class LogScanner {
 public:
  // Gets the data of each whole batch before any damage.  May be empty.
  using OnBatch = std::function<void(std::string_view)>;

  explicit LogScanner(OnBatch on_batch = {}) : on_batch_(std::move(on_batch)) {}

  // Requires: all earlier blocks had kLogBlockBytes, and this one has no more.
  void add(std::string_view block);

  // Returns the result for a file that ends with the last block added.
  LogScan result() const;

 private:
  // Scans the records of `block`, which begins at the file offset `base`.  If it finds damage, it
  // returns the offset in `block` from which to search for an intact batch behind that damage.
  std::size_t walk(std::string_view block, std::size_t base);

  OnBatch on_batch_;
  LogScan scan_;
  // The offset from which the file has only zeros so far.
  std::optional<std::size_t> zeros_from_;
  // The offset of a fragmented batch whose end has not come yet.
  std::optional<std::size_t> unfinished_;
  std::string payload_;
};

// Scans the contents of a whole file.
LogScan scan_log(std::string_view file, LogScanner::OnBatch on_batch = {});

// Returns true if the record at the file offset `offset` is bad, and a crash cannot have left it
// so.  The log must consist of sectors (log_sectors.h), which it has written up to the offset
// `written`.  `block` is the block that contains `offset`.
bool is_whole_but_wrong(std::string_view block, std::uint64_t offset, std::uint64_t written);

// Follows the length fields from record to record through the last block of a file.  Returns true
// if they lead exactly to the end of the block, or to a point after which the block has only zeros.
// Does not verify checksums.  `last_block` is the part of the file from last_block_start() on.
bool lengths_add_up(std::string_view last_block);

constexpr std::uint64_t last_block_start(std::uint64_t file_bytes) {
  return file_bytes == 0 ? 0 : (file_bytes - 1) / kLogBlockBytes * kLogBlockBytes;
}

static_assert(last_block_start(kLogBlockBytes) == 0);
static_assert(last_block_start(kLogBlockBytes + 1) == kLogBlockBytes);

bool all_zeros(std::string_view bytes);

// Reads the intact batches of a file, including those behind damage.  After a damaged record it
// continues where that record's length points, or else at the next block.  It does not search byte
// by byte for the next record, because a user's entry may contain bytes that look like one.
class BatchReader {
 public:
  // Gets the data of a batch, and whether bytes between it and the batch before were left out.
  using OnBatch = std::function<void(std::string_view batch, bool follows_damage)>;

  explicit BatchReader(OnBatch on_batch) : on_batch_(std::move(on_batch)) {}

  // Adds the next bytes of the file.  Requires: they end with a record or with a block.
  void add(std::string_view bytes);

  // The file offset of the end of the last batch.
  std::uint64_t end_of_batches() const { return end_of_batches_; }

 private:
  void walk(std::string_view part);

  OnBatch on_batch_;
  std::uint64_t offset_ = 0;
  std::uint64_t end_of_batches_ = 0;
  // The fragments of a batch whose end has not come yet.
  std::optional<std::string> batch_;
  bool has_skipped_ = false;
};

// CRC-32C.
class Crc {
 public:
  void add(std::string_view bytes);

  // Returns the checksum as LevelDB stores it.
  std::uint32_t masked() const { return (~crc_ >> 15 | ~crc_ << 17) + kMaskOffset; }

  static std::uint32_t unmasked(std::uint32_t masked);

 private:
  static constexpr std::uint32_t kMaskOffset = 0xa282ead8u;

  std::uint32_t crc_ = 0xffffffffu;
};

std::uint32_t masked_crc(std::string_view bytes);

// Returns the number that all of `bytes` hold, lowest byte first.  Requires: at most 8 bytes.
std::uint64_t little_endian(std::string_view bytes);

// Removes a varint from the front of `bytes`.  Returns nullopt if there is no complete one.
std::optional<std::uint64_t> take_varint(std::string_view& bytes);

// Removes a varint and that many bytes from the front of `bytes`, and returns those bytes.
std::optional<std::string_view> take_string(std::string_view& bytes);

// These append what the three functions above read.  put_little_endian() appends 8 bytes.
void put_little_endian(std::uint64_t value, std::string& out);
void put_varint(std::uint64_t value, std::string& out);
void put_string(std::string_view bytes, std::string& out);

// In tables and MANIFESTs, each key is followed by its sequence number and its kind.
inline constexpr std::size_t kKeySuffixBytes = 8;

// A range of keys that includes both `first` and `last`.
struct KeyRange {
  std::string first;
  std::string last;
};

// The files in use according to the batches of a MANIFEST.
struct Manifest {
  // The number of the oldest write-ahead log; 0 if no batch names one.
  std::uint64_t oldest_log = 0;
  // The size of each table, by its number.
  std::map<std::uint64_t, std::uint64_t> tables;

  // The keys of each table, by its number.
  std::map<std::uint64_t, KeyRange> keys;

  void apply(std::string_view edit);

  // Returns one edit that, applied to an empty Manifest, reproduces this one.
  std::string as_edit() const;
};

}  // namespace holdfast::storage
