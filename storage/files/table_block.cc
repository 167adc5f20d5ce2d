#include "storage/files/table_block.h"

#include <cstdint>
#include <optional>
#include <utility>

#include <leveldb/options.h>

#include "storage/files/file_checks.h"
#include "storage/files/log_file.h"

namespace holdfast::storage {
namespace {

// The entries are followed by the offsets of those with a whole key, and the number of these
// offsets.  Each of these numbers has this size.
constexpr std::size_t kOffsetBytes = 4;

// Removes `count` bytes from the front of `bytes`, and returns them.
std::optional<std::string_view> take(std::string_view& bytes, std::uint64_t count) {
  if (count > bytes.size()) return std::nullopt;
  return std::exchange(bytes, bytes.substr(count)).substr(0, count);
}

// Decodes one element of Snappy's format, which is a literal or a copy of earlier output.  The low
// two bits of the first byte tell the kind, and the others a length.
bool take_snappy_element(std::string_view& bytes, std::string& out) {
  constexpr std::size_t kShortLiteralBytesMax = 60;
  const std::size_t tag = static_cast<std::uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  const std::size_t kind = tag & 3;
  std::uint64_t length = (tag >> 2) + 1;
  if (kind == 0) {
    if (length > kShortLiteralBytesMax) {
      const auto long_length = take(bytes, length - kShortLiteralBytesMax);
      if (!long_length) return false;
      length = little_endian(*long_length) + 1;
    }
    const auto literal = take(bytes, length);
    if (literal) out += *literal;
    return literal.has_value();
  }
  const auto distance_bytes = take(bytes, std::size_t{1} << (kind - 1));
  if (!distance_bytes) return false;
  std::uint64_t distance = little_endian(*distance_bytes);
  if (kind == 1) {
    length = ((tag >> 2) & 7) + 4;
    distance += (tag >> 5) << 8;
  }
  if (distance == 0 || distance > out.size()) return false;
  // The bytes are copied one by one, because the source may overlap the bytes being added.
  for (; length > 0; --length)
    out += out[out.size() - distance];
  return true;
}

// Snappy's library is not used, so that programs need not link it.
std::optional<std::string> uncompress(std::string_view bytes) {
  const auto size = take_varint(bytes);
  std::string out;
  while (!bytes.empty())
    if (!take_snappy_element(bytes, out)) return std::nullopt;
  if (size != out.size()) return std::nullopt;
  return out;
}

}  // namespace

TableBlock::TableBlock(std::string bytes) : bytes_(std::move(bytes)) {
  is_unpacked_ = unpack();
}

// Verifies and removes the trailer, uncompresses the block, and finds the end of its entries.
bool TableBlock::unpack() {
  if (bytes_.size() < kBlockTrailerBytes) return false;
  const std::size_t size = bytes_.size() - kBlockTrailerBytes;
  const std::string_view stored = bytes_;
  if (masked_crc(stored.substr(0, size + 1)) != little_endian(stored.substr(size + 1)))
    return false;
  const char compression = bytes_[size];
  bytes_.resize(size);
  if (compression == leveldb::kSnappyCompression) {
    auto plain = uncompress(bytes_);
    if (!plain) return false;
    bytes_ = std::move(*plain);
  } else if (compression != leveldb::kNoCompression) {
    return false;
  }
  const std::string_view block = bytes_;
  if (block.size() < kOffsetBytes) return false;
  const std::uint64_t numbers = little_endian(block.substr(block.size() - kOffsetBytes)) + 1;
  if (numbers > block.size() / kOffsetBytes) return false;
  rest_ = block.substr(0, block.size() - numbers * kOffsetBytes);
  return true;
}

// An entry of a block begins with three sizes: of the prefix that its key shares with the previous
// key, of the rest of its key, and of its value.  The rest of the key and the value follow.
bool TableBlock::advance() {
  if (rest_.empty()) {
    was_whole_ = is_unpacked_;
    return false;
  }
  const auto shared = take_varint(rest_);
  const auto key_bytes = take_varint(rest_);
  const auto value_bytes = take_varint(rest_);
  if (!shared || !key_bytes || !value_bytes || *shared > key_.size()) return false;
  const auto key_end = take(rest_, *key_bytes);
  const auto value = take(rest_, *value_bytes);
  if (!key_end || !value) return false;
  key_.resize(*shared);
  key_ += *key_end;
  value_ = *value;
  return key_.size() >= kKeySuffixBytes;
}

}  // namespace holdfast::storage
