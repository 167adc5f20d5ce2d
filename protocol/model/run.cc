#include "protocol/model/run.h"

#include <array>
#include <bit>
#include <cstring>
#include <utility>

namespace holdfast {
namespace {

static_assert(std::endian::native == std::endian::little);

// The low bits of an entry's first number say which fields follow.  The remaining bits hold the
// size of the entry's payload.
constexpr std::uint64_t kHasPosition = 1;
constexpr std::uint64_t kHasKey = 2;
constexpr std::uint64_t kHasStamp = 4;
constexpr std::uint64_t kHasChecksum = 8;
constexpr unsigned kSizeShift = 4;

IdempotencyKey key_after(IdempotencyKey key) {
  return key == IdempotencyKey{} ? key : IdempotencyKey{key.client, key.sequence + 1};
}

Stamp stamp_after(const Stamp& stamp, std::size_t bytes) {
  return stamp ? Stamp{stamp.time_ms, stamp.total_bytes + bytes, stamp.unsure_from} : Stamp{};
}

}  // namespace

void RunEntry::fill(Value& value, Payload payload) const {
  value.type = ValueType::kAppend;
  value.bytes = std::move(payload);
  value.key = key;
  value.checksum = checksum;
  value.stamp = stamp;
}

std::uint64_t RunEntry::digest() const {
  Value value;
  fill(value, checksum ? nullptr : copy_bytes());
  return value.digest();
}

void RunWriter::add(const RunEntry& entry) {
  HOLDFAST_REQUIRE(next_ <= entry.position && entry.position <= Position::max(), entry.position);
  std::array<char, RunEntry::kOverheadMax> head;
  char* at = head.data();
  const auto put = [&at](std::uint64_t number) {
    for (; number >= 0x80; number >>= 7)
      *at++ = static_cast<char>(number | 0x80);
    *at++ = static_cast<char>(number);
  };
  static constexpr Stamp kNoStamp;
  const Stamp& stamp = entry.stamp ? entry.stamp : kNoStamp;
  const std::uint64_t fields = (entry.position != next_ ? kHasPosition : 0) |
                               (entry.key != key_after(key_) ? kHasKey : 0) |
                               (stamp != stamp_after(stamp_, entry.bytes.size()) ? kHasStamp : 0) |
                               (entry.checksum ? kHasChecksum : 0);
  put(entry.bytes.size() << kSizeShift | fields);
  if ((fields & kHasPosition) != 0) put(entry.position.value);
  if ((fields & kHasKey) != 0) {
    put(entry.key.client);
    put(entry.key.sequence);
  }
  if ((fields & kHasStamp) != 0) {
    put(stamp.time_ms);
    put(stamp.total_bytes);
    put(stamp.unsure_from.value);
  }
  if (entry.checksum) {
    std::memcpy(at, &*entry.checksum, sizeof(std::uint64_t));
    at += sizeof(std::uint64_t);
  }
  out_.append(head.data(), static_cast<std::size_t>(at - head.data())).append(entry.bytes);
  next_ = entry.position.next();
  key_ = entry.key;
  stamp_ = stamp;
}

// An entry's encoding depends only on the entry before it, so only the first is encoded again.
void RunWriter::add_all(std::string_view run, const RunEntry& last) {
  RunReader reader(run);
  add(*reader.next());
  out_.append(reader.unread());
  next_ = last.position.next();
  key_ = last.key;
  stamp_ = last.stamp ? last.stamp : Stamp{};
}

inline std::uint64_t RunReader::number() {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fu} << shift;
    if (byte < (shift == 63 ? 2 : 0x80)) return value;
  }
  is_malformed_ = true;
  return 0;
}

const RunEntry* RunReader::next() {
  if (rest_.empty() || is_malformed_) return nullptr;
  const std::uint64_t fields = number();
  const std::size_t size = fields >> kSizeShift;
  entry_.position = (fields & kHasPosition) != 0 ? Position{number()} : next_;
  entry_.key = (fields & kHasKey) != 0 ? IdempotencyKey{number(), number()} : key_after(entry_.key);
  Stamp& stamp = entry_.stamp;
  stamp =
      (fields & kHasStamp) != 0 ? Stamp{number(), number(), {number()}} : stamp_after(stamp, size);
  const std::size_t checksum_bytes = (fields & kHasChecksum) != 0 ? sizeof(std::uint64_t) : 0;
  is_malformed_ |= rest_.size() < checksum_bytes + size || entry_.position < next_ ||
                   entry_.position > Position::max() || stamp.unsure_from > Position::max() ||
                   (!stamp && stamp != Stamp{});
  if (is_malformed_) return nullptr;
  entry_.checksum.reset();
  if (checksum_bytes != 0)
    std::memcpy(&entry_.checksum.emplace(), rest_.data(), sizeof(std::uint64_t));
  entry_.bytes = rest_.substr(checksum_bytes, size);
  rest_.remove_prefix(checksum_bytes + size);
  next_ = entry_.position.next();
  return &entry_;
}

}  // namespace holdfast
