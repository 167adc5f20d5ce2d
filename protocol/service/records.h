#pragma once

// The entries that a service has in its log (docs/internals/storage.md, "Entries of a service").

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/action.h"

namespace holdfast::protocol_service {

// The most bytes that an entry needs besides its command and caller, or besides its piece of a
// snapshot.
inline constexpr std::size_t kRecordOverheadBytes = 48;

struct ServiceRecord {
  enum class Kind : std::uint8_t {
    kCommand = 1,  // from a client
    kTick = 2,     // a command from tick()
    kMark = 3,     // the snapshot that follows has the state before this position
    kPiece = 4,
    kEnd = 5,
    kIdentity = 6,  // the service's name, and its version from here on
    kCheck = 7,     // machines compare their answers up to this position
    kResume = 8,    // the service works again after an outage
    // These two are only results of decode_service_record().
    kForeign = 100,  // a plain append, which no service wrote
    kUnreadable = 101,
  };

  Kind kind = Kind::kForeign;
  // The command, the piece of a snapshot, or the service's name.  After decoding, this view points
  // into the decoded entry.
  std::string_view bytes = {};

  // For kCommand, like the fields of SubmitRequest (protocol/client/messages.h).
  IdempotencyKey key = {};
  std::optional<Position> after = {};

  // For kEnd, which completes a snapshot: `mark` is the position of the snapshot's kMark, `size`
  // and `checksum` cover all its pieces, and `history` is a digest of the positions of all commands
  // before the mark.  For kCheck: `mark` is the position of the previous check, on which a quorum
  // has agreed, or 0.  `history` and `answers` are then the digests at that check.
  Position mark = {};
  std::uint64_t size = 0;
  std::uint64_t checksum = 0;
  std::uint64_t history = 0;

  // For kIdentity and kEnd: the version of the service.  If no kIdentity precedes a snapshot, its
  // kEnd has version 0 and lacks the next three fields.
  std::uint32_t version = 0;
  // For kEnd: the digest of all answers, a hash of the values that save() wrote (or 0), and the
  // time of the last kResume.
  std::uint64_t answers = 0;
  std::uint64_t state = 0;
  std::uint64_t resumed_ms = 0;
  // For kCommand: the name in the client's certificate.
  std::string_view caller = {};
  // Set if a restore of release 0.4.0 has moved the entry: the position that it had at first.
  // `is_first` then says that no entry of the service ever preceded it.
  std::optional<Position> origin = {};
  bool is_first = false;

  bool operator==(const ServiceRecord&) const = default;
};

Payload encode_service_record(const ServiceRecord& record);
ServiceRecord decode_service_record(std::string_view entry);

// Appends `number` to `out`, with seven bits in each byte and the lowest bits first.
void put_varint(std::uint64_t number, std::string& out);

// Reads a number that put_varint() has written.  Returns nullopt if the number is too long, or if
// `next_byte()` returns nullopt.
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

// Takes fields from the front of a text.  After a field is missing or too large, is_whole() stays
// false, and the results are 0 or empty.
class FieldReader {
 public:
  explicit FieldReader(std::string_view text) : rest_(text) {}

  std::uint8_t byte();
  std::uint64_t number(std::uint64_t max = ~std::uint64_t{0});
  std::uint32_t version();
  // Takes a length, and then that many bytes.
  std::string_view text();

  std::string_view rest() const { return rest_; }

  bool is_whole() const { return is_whole_; }

 private:
  std::string_view rest_;
  bool is_whole_ = true;
};

}  // namespace holdfast::protocol_service
