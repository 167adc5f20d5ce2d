#include "storage/files/table_scan.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "storage/files/file_checks.h"
#include "storage/files/table_block.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kPieceBytes = 64 << 10;
// The blocks of records are followed by an empty block, which has this size.
constexpr std::uint64_t kEmptyBlockBytes = 8;

std::string key_above(std::string key) {
  return key += '\0';
}

KeyVersion entry_of(const TableBlock& block) {
  const std::string_view key = block.key();
  const std::uint64_t suffix = little_endian(key.substr(key.size() - kKeySuffixBytes));
  KeyVersion version{key.substr(0, key.size() - kKeySuffixBytes), suffix >> 8};
  if ((suffix & 0xff) != 0) version.value = block.value();
  return version;
}

}  // namespace

std::vector<KeyVersion> versions_in(std::string_view batch) {
  constexpr std::size_t kBatchHeaderBytes = 12;
  if (batch.size() < kBatchHeaderBytes) return {};
  std::uint64_t sequence = little_endian(batch.substr(0, 8));
  std::vector<KeyVersion> versions;
  for (batch.remove_prefix(kBatchHeaderBytes); !batch.empty();) {
    const bool has_value = batch.front() != 0;
    batch.remove_prefix(1);
    const auto key = take_string(batch);
    const auto value = has_value ? take_string(batch) : std::nullopt;
    if (!key || has_value != value.has_value()) return {};
    versions.push_back({*key, sequence++, value});
  }
  return versions;
}

TableScan::TableScan(leveldb::Env& env,
                     const std::string& name,
                     std::uint64_t size,
                     KeyRange keys,
                     std::set<std::uint64_t> skipped)
    : keys_(std::move(keys)) {
  damage_.blocks = std::move(skipped);
  leveldb::RandomAccessFile* file = nullptr;
  const leveldb::Status opened = twice([&] { return env.NewRandomAccessFile(name, &file); });
  file_.reset(file);
  std::string index;
  std::size_t budget = SIZE_MAX;
  const leveldb::Status status =
      opened.ok() ? twice([&] { return check_table_end(env, name, size, budget, &index); })
                  : opened;
  damage_.has_unreadable_index = status.IsIOError();
  damage_.has_bad_index = !status.ok() || !take_index(std::move(index), size);
  if (damage_.has_bad_index) find_blocks();
}

TableScan::~TableScan() = default;

// Returns false if the read fails.  `bytes` may be fewer than `count`.
bool TableScan::read(std::uint64_t at, std::uint64_t count, std::string& bytes) {
  if (twice([&] { return read_piece(*file_, at, count, bytes); }).ok()) return true;
  damage_.unreadable.add(at, count);
  return false;
}

bool TableScan::take_index(std::string bytes, std::uint64_t size) {
  TableBlock index(std::move(bytes));
  std::uint64_t end = 0;
  while (index.advance()) {
    std::string_view place = index.value();
    const auto offset = take_varint(place);
    const auto count = take_varint(place);
    if (offset != end || !count || *count > size - std::min(size, end)) return false;
    places_.push_back({end, *count, std::min(std::string(entry_of(index).key), keys_.last)});
    end += *count + kBlockTrailerBytes;
  }
  return index.was_whole();
}

// Finds the blocks without the table's index.  A block ends where the next bytes are the checksum
// of all bytes since its start.
void TableScan::find_blocks() {
  places_.clear();
  Crc crc;
  std::uint64_t start = 0;
  std::string piece;
  for (std::uint64_t at = 0; file_ != nullptr && read(at, kPieceBytes, piece);) {
    const std::string_view bytes = piece;
    std::size_t i = 0;
    while (i + kBlockTrailerBytes <= bytes.size()) {
      crc.add(bytes.substr(i++, 1));
      if (crc.masked() != little_endian(bytes.substr(i, kBlockTrailerBytes - 1))) continue;
      const std::uint64_t size = at + i - 1 - start;
      if (size <= kEmptyBlockBytes) return;
      HOLDFAST_CHECK(places_.empty() || places_.back().offset < start, start);
      places_.push_back({start, size, keys_.last});
      i += kBlockTrailerBytes - 1;
      start = at + i;
      crc = {};
    }
    if (i == 0) return;
    at += i;
  }
}

void TableScan::hide_block() {
  HOLDFAST_REQUIRE(opened_ > 0 && opened_ <= places_.size(), opened_, places_.size());
  const Place& place = places_[opened_ - 1];
  if (!has_used_block_) damage_.blocks.insert(place.offset);
  const bool has_limit_before = opened_ > 1 && !damage_.has_bad_index;
  damage_.hidden.push_back(
      {has_limit_before ? key_above(places_[opened_ - 2].limit) : keys_.first, place.limit});
}

bool TableScan::open_next_block() {
  block_.reset();
  while (opened_ < places_.size()) {
    const Place& place = places_[opened_++];
    has_used_block_ = false;
    const std::uint64_t count = place.size + kBlockTrailerBytes;
    std::string bytes;
    if (!damage_.blocks.contains(place.offset) && read(place.offset, count, bytes) &&
        bytes.size() == count) {
      block_ = std::make_unique<TableBlock>(std::move(bytes));
      return true;
    }
    hide_block();
    HOLDFAST_CHECK(damage_.blocks.contains(place.offset), place.offset);
  }
  if (!std::exchange(has_ended_, true) && damage_.has_bad_index)
    damage_.hidden.push_back({last_key_ ? key_above(*last_key_) : keys_.first, keys_.last});
  return false;
}

const KeyVersion* TableScan::next() {
  do {
    if (block_ == nullptr) continue;
    if (block_->advance() && !(entry_of(*block_).key < last_key_)) {
      version_ = entry_of(*block_);
      last_key_ = version_.key;
      has_used_block_ = true;
      return &version_;
    }
    if (!block_->was_whole()) hide_block();
  } while (open_next_block());
  return nullptr;
}

}  // namespace holdfast::storage
