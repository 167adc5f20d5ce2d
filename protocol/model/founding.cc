#include "protocol/model/founding.h"

#include <cstddef>

namespace holdfast {
namespace {

constexpr std::size_t kFirstEntry = 1;
constexpr std::size_t kEntryBytes = 4;
constexpr std::size_t kProvisionalBit = 0x80;

std::size_t byte_at(std::string_view bytes, std::size_t at) {
  return static_cast<unsigned char>(bytes[at]);
}

std::size_t quorum_size(std::string_view bytes) {
  return byte_at(bytes, 0) & ~kProvisionalBit;
}

std::size_t complete_size(std::string_view bytes) {
  return kFirstEntry + quorum_size(bytes) * kEntryBytes;
}

bool is_provisional(std::string_view bytes) {
  return !bytes.empty() && (byte_at(bytes, 0) & kProvisionalBit) != 0;
}

void set_provisional(std::string& bytes, bool provisional) {
  bytes[0] = static_cast<char>(quorum_size(bytes) | (provisional ? kProvisionalBit : 0));
}

// Returns the offset in `bytes` at which the entry of founder `id` is, or would be inserted.
std::size_t place_of(std::string_view bytes, std::size_t id) {
  std::size_t at = kFirstEntry;
  while (at < bytes.size() && byte_at(bytes, at) < id)
    at += kEntryBytes;
  return at;
}

bool is_at(std::string_view bytes, std::size_t at, std::size_t id) {
  return at < bytes.size() && byte_at(bytes, at) == id;
}

}  // namespace

Founding::Founding(NodeId founder, std::uint32_t number, Quorum founders)
    : bytes_{static_cast<char>(founders.size()),
             static_cast<char>(founder.value),
             static_cast<char>(number),
             static_cast<char>(number >> 8),
             static_cast<char>(number >> 16)} {
  HOLDFAST_REQUIRE(founder != NodeId{});
}

std::optional<Founding> Founding::of_bytes(std::string_view bytes) {
  Founding founding;
  if (bytes.empty()) return founding;
  if (bytes.size() % kEntryBytes != kFirstEntry || bytes.size() > complete_size(bytes))
    return std::nullopt;
  // A provisional founding is never complete, and any other has at least one number.
  if (bytes.size() == (is_provisional(bytes) ? complete_size(bytes) : kFirstEntry))
    return std::nullopt;
  std::size_t before = 0;
  for (std::size_t at = kFirstEntry; at < bytes.size(); at += kEntryBytes) {
    if (byte_at(bytes, at) <= before) return std::nullopt;
    before = byte_at(bytes, at);
  }
  founding.bytes_ = bytes;
  return founding;
}

bool Founding::is_complete() const {
  return !empty() && bytes_.size() == complete_size(bytes_);
}

bool Founding::contradicts(const Founding& other) const {
  if (!is_complete() || !other.is_complete()) return false;
  for (std::size_t at = kFirstEntry; at < bytes_.size(); at += kEntryBytes) {
    const std::size_t id = byte_at(bytes_, at);
    const std::size_t theirs = place_of(other.bytes_, id);
    if (is_at(other.bytes_, theirs, id) &&
        bytes_.compare(at, kEntryBytes, other.bytes_, theirs, kEntryBytes) != 0) {
      return true;
    }
  }
  return false;
}

bool Founding::learn(const Founding& other) {
  if (is_complete() || other.empty()) return false;
  if (empty() || other.is_complete()) {
    bytes_ = other.bytes_;
    return true;
  }
  const std::size_t before = bytes_.size();
  for (std::size_t at = kFirstEntry; at < other.bytes_.size(); at += kEntryBytes) {
    const std::size_t id = byte_at(other.bytes_, at);
    const std::size_t own = place_of(bytes_, id);
    if (!is_complete() && !is_at(bytes_, own, id))
      bytes_.insert(own, other.bytes_, at, kEntryBytes);
  }
  if (bytes_.size() == before) return false;
  set_provisional(bytes_,
                  !is_complete() && (is_provisional(bytes_) || is_provisional(other.bytes_)));
  return true;
}

Founding Founding::as_provisional() const {
  Founding copy = *this;
  if (!empty() && !is_complete()) set_provisional(copy.bytes_, true);
  return copy;
}

Founding Founding::without_provisional_numbers() const {
  Founding copy = *this;
  if (is_provisional(bytes_)) copy.bytes_.resize(kFirstEntry);
  return copy;
}

}  // namespace holdfast
