#include "storage/files/log_file.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <vector>

#include "protocol/env/check.h"

#include "storage/files/log_sectors.h"

namespace holdfast::storage {

namespace {

constexpr std::size_t kHeaderBytes = 7;
// A record's length must fit into the two bytes of its header field.
static_assert(kLogBlockBytes - kHeaderBytes <= 0xffff);

enum class RecordType : std::uint8_t { kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

// Table k holds, for each byte, the CRC of that byte followed by k zero bytes.  With eight such
// tables, the CRC advances by eight bytes in one step.
using CrcTables = std::array<std::array<std::uint32_t, 256>, 8>;

constexpr std::uint32_t next_bit(std::uint32_t crc) {
  return crc & 1 ? crc >> 1 ^ 0x82f63b78u : crc >> 1;
}

constexpr CrcTables crc_tables() {
  CrcTables tables{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit)
        crc = next_bit(crc);
      table[i] = crc;
    }
  }
  return tables;
}

constexpr CrcTables kCrcTables = crc_tables();
static_assert(kCrcTables[0][1] == 0xf26b8303u);

struct Header {
  std::uint32_t crc = 0;
  std::size_t length = 0;
  std::uint8_t type = 0;
};

Header header_at(std::string_view file, std::size_t offset) {
  HOLDFAST_REQUIRE(offset + kHeaderBytes <= file.size(), offset, file.size());
  std::uint8_t raw[kHeaderBytes];
  std::memcpy(raw, file.data() + offset, kHeaderBytes);
  Header header;
  header.crc = raw[0] | raw[1] << 8 | raw[2] << 16 | static_cast<std::uint32_t>(raw[3]) << 24;
  header.length = static_cast<std::size_t>(raw[4] | raw[5] << 8);
  header.type = raw[6];
  return header;
}

// Returns the end of the block that contains `offset`, or the end of the file if that comes first.
std::size_t block_end(std::string_view file, std::size_t offset) {
  return std::min(file.size(), (offset / kLogBlockBytes + 1) * kLogBlockBytes);
}

// Returns true if the rest of the block is too short for a header.  LevelDB fills such a trailer
// with zeros and skips it.
bool in_trailer(std::size_t offset) {
  return kLogBlockBytes - offset % kLogBlockBytes < kHeaderBytes;
}

bool fits(std::string_view file, std::size_t offset) {
  const std::size_t end = block_end(file, offset);
  return offset + kHeaderBytes <= end &&
         offset + kHeaderBytes + header_at(file, offset).length <= end;
}

bool intact(std::string_view file, std::size_t offset) {
  if (!fits(file, offset)) return false;
  const Header header = header_at(file, offset);
  return header.type >= 1 && header.type <= 4 &&
         header.crc == masked_crc(file.substr(offset + 6, header.length + 1));
}

// Returns true if an intact batch begins anywhere from `offset` on.  Every byte is tried, because
// the damage may have hidden where records begin.
bool batch_begins_behind(std::string_view file, std::size_t offset) {
  for (; offset + kHeaderBytes <= file.size(); ++offset) {
    const std::uint8_t type = static_cast<std::uint8_t>(file[offset + 6]);
    const bool begins = type == static_cast<std::uint8_t>(RecordType::kFull) ||
                        type == static_cast<std::uint8_t>(RecordType::kFirst);
    if (begins && !in_trailer(offset) && intact(file, offset)) return true;
  }
  return false;
}

// Returns false for the zeros behind the last record, even if a few of their bits have flipped.
bool has_header(std::string_view block, std::size_t at) {
  return at + kHeaderBytes <= block.size() &&
         std::popcount(little_endian(block.substr(at, kHeaderBytes))) > 2;
}

// Returns true if the checksum of the record is right for a length that differs in one bit.
bool has_flipped_length(std::string_view block, std::size_t at) {
  const Header header = header_at(block, at);
  for (std::size_t bit = 1; bit <= 0x8000; bit *= 2)
    if (header.crc == masked_crc(block.substr(at + 6, (header.length ^ bit) + 1))) return true;
  return false;
}

// Returns the place of the byte in which one flipped bit explains the record's wrong checksum.
std::optional<std::size_t> flipped_byte(std::string_view block, std::size_t at) {
  if (!fits(block, at)) return std::nullopt;
  const Header header = header_at(block, at);
  const std::uint32_t found = masked_crc(block.substr(at + 6, header.length + 1));
  if (std::has_single_bit(found ^ header.crc))
    return at + static_cast<std::size_t>(std::countr_zero(found ^ header.crc)) / 8;
  // The change of a CRC depends only on how far the flipped bit is from the end.
  const std::uint32_t change = Crc::unmasked(found) ^ Crc::unmasked(header.crc);
  std::uint32_t of_bit = 1;
  for (std::size_t back = 0; back < 8 * (header.length + 1); ++back) {
    of_bit = next_bit(of_bit);
    if (of_bit == change) return at + 6 + header.length - back / 8;
  }
  return std::nullopt;
}

std::string describe(std::string_view file, std::size_t offset) {
  if (offset + kHeaderBytes > block_end(file, offset)) return "the file ends inside a header";
  const Header header = header_at(file, offset);
  if (!fits(file, offset)) {
    return "a length of " + std::to_string(header.length) +
           " runs past the end of the block or file";
  }
  if (header.type < 1 || header.type > 4) {
    return "there is no record type " + std::to_string(header.type);
  }
  return "checksum mismatch";
}

// Describes one field of an edit in a MANIFEST: its tag, and the numbers of varints and of strings
// that follow the tag.
struct EditField {
  std::uint64_t tag = 0;
  std::size_t varints = 0;
  std::size_t strings = 0;
};

constexpr std::uint64_t kLogNumberTag = 2;
constexpr std::uint64_t kDeletedFileTag = 6;
constexpr std::uint64_t kNewFileTag = 7;

constexpr EditField kEditFields[] = {
    {1, 0, 1},                // comparator
    {kLogNumberTag, 1, 0},    // number
    {3, 1, 0},                // next file
    {4, 1, 0},                // last sequence
    {5, 1, 1},                // compaction pointer: level, key
    {kDeletedFileTag, 2, 0},  // level, number
    {kNewFileTag, 3, 2},      // level, number, size, smallest key, largest key
    {9, 1, 0},                // previous log
};

struct FieldValues {
  std::array<std::uint64_t, 3> numbers{};
  std::array<std::string_view, 2> strings{};
};

// Removes the field that follows `tag` from `edit`.
std::optional<FieldValues> take_field(std::uint64_t tag, std::string_view& edit) {
  const EditField* const field = std::ranges::find(kEditFields, tag, &EditField::tag);
  if (field == std::end(kEditFields)) return std::nullopt;
  FieldValues values;
  for (std::size_t i = 0; i < field->varints; ++i) {
    const auto number = take_varint(edit);
    if (!number) return std::nullopt;
    values.numbers.at(i) = *number;
  }
  for (std::size_t i = 0; i < field->strings; ++i) {
    const auto text = take_string(edit);
    if (!text) return std::nullopt;
    values.strings.at(i) = *text;
  }
  return values;
}

std::string without_suffix(std::string_view key) {
  return std::string(key.substr(0, key.size() - std::min(key.size(), kKeySuffixBytes)));
}

constexpr const char* kNoEnd = "a fragmented batch has no end";

}  // namespace

void LogScanner::add(std::string_view block) {
  HOLDFAST_REQUIRE(scan_.bytes % kLogBlockBytes == 0 && block.size() <= kLogBlockBytes,
                   scan_.bytes,
                   block.size());
  const std::size_t base = std::exchange(scan_.bytes, scan_.bytes + block.size());
  if (all_zeros(block)) {
    if (!zeros_from_ && !block.empty()) zeros_from_ = base;
    return;
  }
  scan_.is_blank = false;
  if (!scan_.damage && zeros_from_)
    scan_.damage = LogDamage{*zeros_from_, "there is no record type 0"};
  const std::size_t behind = scan_.damage ? 0 : walk(block, base);
  if (scan_.damage && !scan_.damage->intact_behind)
    scan_.damage->intact_behind = batch_begins_behind(block, behind);
}

std::size_t LogScanner::walk(std::string_view block, std::size_t base) {
  HOLDFAST_REQUIRE(base % kLogBlockBytes == 0 && !scan_.damage, base);
  std::size_t offset = 0;
  while (offset < block.size() && !in_trailer(offset)) {
    // No written record begins with zeros, so the data of this block ends here.
    if (all_zeros(block.substr(offset))) {
      zeros_from_ = base + offset;
      break;
    }
    if (!intact(block, offset)) {
      scan_.damage = LogDamage{base + offset, describe(block, offset)};
      return offset + 1;
    }
    const Header header = header_at(block, offset);
    const auto type = static_cast<RecordType>(header.type);
    const bool begins = type == RecordType::kFull || type == RecordType::kFirst;
    if (begins == unfinished_.has_value()) {
      scan_.damage = unfinished_ ? LogDamage{*unfinished_, kNoEnd}
                                 : LogDamage{base + offset, "a fragment has no beginning"};
      return begins ? offset : offset + 1;
    }
    if (begins) unfinished_ = base + offset;
    if (on_batch_) payload_.append(block.substr(offset + kHeaderBytes, header.length));
    offset += kHeaderBytes + header.length;
    if (type == RecordType::kFirst || type == RecordType::kMiddle) continue;
    unfinished_.reset();
    scan_.intact_bytes = base + offset;
    ++scan_.batches;
    if (on_batch_) on_batch_(std::exchange(payload_, {}));
  }
  return offset;
}

LogScan LogScanner::result() const {
  HOLDFAST_CHECK(!scan_.is_blank || (scan_.batches == 0 && !scan_.damage), scan_.batches);
  LogScan scan = scan_;
  if (!scan.damage && unfinished_ && zeros_from_) scan.damage = LogDamage{*unfinished_, kNoEnd};
  return scan;
}

LogScan scan_log(std::string_view file, LogScanner::OnBatch on_batch) {
  LogScanner scanner(std::move(on_batch));
  for (std::size_t at = 0; at < file.size(); at += kLogBlockBytes)
    scanner.add(file.substr(at, kLogBlockBytes));
  return scanner.result();
}

// All bytes are zero if the first is, and each equals the next.  That comparison uses memcmp, which
// is many times faster than a loop.
bool all_zeros(std::string_view bytes) {
  return bytes.empty() || (bytes[0] == '\0' && bytes.starts_with(bytes.substr(1)));
}

bool is_whole_but_wrong(std::string_view block, std::uint64_t offset, std::uint64_t written) {
  const std::size_t at = offset % kLogBlockBytes;
  if (offset + kHeaderBytes > written || !has_header(block, at) || intact(block, at)) return false;
  // A flipped bit in the length is tested first.  It can make the record seem to reach into
  // unwritten sectors, and so pass for an unfinished write below.
  if (has_flipped_length(block, at)) return true;
  const std::size_t bytes = kHeaderBytes + header_at(block, at).length;
  if (at + bytes <= kLogBlockBytes && offset + bytes > written) return false;
  // A sector can count as written and still lack its part of this record.  An earlier write may
  // have ended in that sector, just before the record's header or data, and the crash may have lost
  // the next write of the sector.  The sector then has zeros from that point on.  Such a record
  // counts as damaged only if one flipped bit outside those zeros explains its checksum.
  for (const std::size_t start : {std::size_t{0}, kHeaderBytes}) {
    const std::size_t rest = kSectorData - (offset + start) % kSectorData;
    if (start == bytes || rest == kSectorData || !all_zeros(block.substr(at + start, rest)))
      continue;
    const auto flipped = flipped_byte(block, at);
    return flipped && (*flipped < at + start || *flipped >= at + start + rest);
  }
  return true;
}

bool lengths_add_up(std::string_view last_block) {
  HOLDFAST_REQUIRE(last_block.size() <= kLogBlockBytes, last_block.size());
  std::size_t offset = 0;
  while (offset < last_block.size() && !in_trailer(offset)) {
    if (!fits(last_block, offset)) return all_zeros(last_block.substr(offset));
    const Header header = header_at(last_block, offset);
    if (header.type == 0 && header.length == 0) return all_zeros(last_block.substr(offset));
    offset += kHeaderBytes + header.length;
  }
  return true;
}

void BatchReader::add(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kLogBlockBytes - offset_ % kLogBlockBytes);
    walk(part);
    offset_ += part.size();
    bytes.remove_prefix(part.size());
  }
}

void BatchReader::walk(std::string_view part) {
  HOLDFAST_REQUIRE(offset_ % kLogBlockBytes + part.size() <= kLogBlockBytes, offset_, part.size());
  for (std::size_t at = 0; at + kHeaderBytes <= part.size();) {
    const Header header = header_at(part, at);
    const auto type = static_cast<RecordType>(header.type);
    const bool is_intact = intact(part, at);
    const bool begins = type == RecordType::kFull || type == RecordType::kFirst;
    if (!is_intact || begins == batch_.has_value()) {
      has_skipped_ = true;
      batch_.reset();
    }
    if (is_intact && begins) batch_.emplace();
    HOLDFAST_CHECK(is_intact || !batch_, offset_, at);
    if (batch_) batch_->append(part.substr(at + kHeaderBytes, header.length));
    at += kHeaderBytes + header.length;
    if (!batch_ || type == RecordType::kFirst || type == RecordType::kMiddle) continue;
    end_of_batches_ = offset_ + at;
    on_batch_(*std::exchange(batch_, std::nullopt), std::exchange(has_skipped_, false));
  }
}

void Crc::add(std::string_view bytes) {
  std::uint32_t crc = crc_;
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    const auto part = [bytes](std::size_t i, std::uint32_t carried) {
      return kCrcTables[7 - i][(static_cast<std::uint8_t>(bytes[i]) ^ carried) & 0xff];
    };
    crc = part(0, crc) ^ part(1, crc >> 8) ^ part(2, crc >> 16) ^ part(3, crc >> 24) ^ part(4, 0) ^
          part(5, 0) ^ part(6, 0) ^ part(7, 0);
  }
  for (const char c : bytes)
    crc = kCrcTables[0][(crc ^ static_cast<std::uint8_t>(c)) & 0xff] ^ crc >> 8;
  crc_ = crc;
}

std::uint32_t Crc::unmasked(std::uint32_t masked) {
  return std::rotl(masked - kMaskOffset, 15);
}

std::uint32_t masked_crc(std::string_view bytes) {
  Crc crc;
  crc.add(bytes);
  return crc.masked();
}

std::uint64_t little_endian(std::string_view bytes) {
  HOLDFAST_REQUIRE(bytes.size() <= 8, bytes.size());
  std::uint64_t value = 0;
  for (std::size_t i = bytes.size(); i-- > 0;)
    value = value << 8 | static_cast<std::uint8_t>(bytes[i]);
  return value;
}

std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

std::optional<std::string_view> take_string(std::string_view& bytes) {
  const auto size = take_varint(bytes);
  if (!size || *size > bytes.size()) return std::nullopt;
  return std::exchange(bytes, bytes.substr(*size)).substr(0, *size);
}

void put_little_endian(std::uint64_t value, std::string& out) {
  for (int shift = 0; shift < 64; shift += 8)
    out += static_cast<char>(value >> shift);
}

void put_varint(std::uint64_t value, std::string& out) {
  for (; value >= 0x80; value >>= 7)
    out += static_cast<char>(value | 0x80);
  out += static_cast<char>(value);
}

void put_string(std::string_view bytes, std::string& out) {
  put_varint(bytes.size(), out);
  out += bytes;
}

void Manifest::apply(std::string_view edit) {
  while (const auto tag = take_varint(edit)) {
    const auto field = take_field(*tag, edit);
    if (!field) return;
    const auto& [numbers, strings] = *field;
    if (*tag == kLogNumberTag) oldest_log = numbers[0];
    if (*tag == kDeletedFileTag) {
      tables.erase(numbers[1]);
      keys.erase(numbers[1]);
    } else if (*tag == kNewFileTag) {
      tables[numbers[1]] = numbers[2];
      keys[numbers[1]] = {without_suffix(strings[0]), without_suffix(strings[1])};
    }
  }
}

std::string Manifest::as_edit() const {
  const std::string suffix(kKeySuffixBytes, '\0');
  std::string edit;
  for (const std::uint64_t number : {kLogNumberTag, oldest_log})
    put_varint(number, edit);
  for (const auto& [table, size] : tables) {
    for (const std::uint64_t number : {kNewFileTag, std::uint64_t{0}, table, size})
      put_varint(number, edit);
    put_string(keys.at(table).first + suffix, edit);
    put_string(keys.at(table).last + suffix, edit);
  }
  return edit;
}

}  // namespace holdfast::storage
