#pragma once

// The entries that a service has in its log (docs/internals/storage.md, "Entries of a service").

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/action.h"

namespace holdfast::protocol_service {

// The most bytes that an entry needs besides its command, or besides its piece of a snapshot.
inline constexpr std::size_t kRecordOverheadBytes = 48;

struct ServiceRecord {
  enum class Kind : std::uint8_t {
    kCommand = 1,  // from a client
    kTick = 2,     // a command from tick()
    kMark = 3,     // the snapshot that follows has the state before this position
    kPiece = 4,
    kEnd = 5,
    // These two are only results of decode_service_record().
    kForeign = 100,  // a plain append, which no service wrote
    kUnreadable = 101,
  };

  Kind kind = Kind::kForeign;
  // The command or the piece.  After decoding, it refers to the entry.
  std::string_view bytes = {};

  // For kCommand, like the fields of SubmitRequest (protocol/client/messages.h).
  IdempotencyKey key = {};
  std::optional<Position> after = {};

  // For kEnd: the position of its mark, the size and the checksum of all pieces, and the digest of
  // the positions of all commands before the mark.
  Position mark = {};
  std::uint64_t size = 0;
  std::uint64_t checksum = 0;
  std::uint64_t history = 0;

  bool operator==(const ServiceRecord&) const = default;
};

Payload encode_service_record(const ServiceRecord& record);
ServiceRecord decode_service_record(std::string_view entry);

// Numbers have seven bits in each byte, the lowest first.
void put_varint(std::uint64_t number, std::string& out);

// Returns nullopt if the number is too long, or `next_byte()` returns nullopt.
template <typename NextByte>
std::optional<std::uint64_t> take_varint(const NextByte& next_byte) {
  std::uint64_t number = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    const std::optional<std::uint8_t> byte = next_byte();
    if (!byte || (shift == 63 && *byte > 1)) break;
    number |= std::uint64_t{*byte & 0x7fu} << shift;
    if (*byte < 0x80) return number;
  }
  return std::nullopt;
}

}  // namespace holdfast::protocol_service
