#include "protocol/service/records.h"

#include <algorithm>
#include <initializer_list>
#include <limits>
#include <memory>
#include <utility>

namespace holdfast::protocol_service {
namespace {

using StoredKind = ServiceRecord::Kind;

// The log entries that a replicated service writes begin with these bytes.  No valid UTF-8 text
// does, so a client's text entry is never taken for one of them.
constexpr std::string_view kServiceMagic = "\x89hfs";

// An entry normally has its kind as its tag.  The first two of these further tags stand for an end
// and a command that have additional fields.  The last two begin an entry that a restore has moved,
// and are followed by its original position and then its real tag.
constexpr std::uint8_t kCheckedEnd = 9;
constexpr std::uint8_t kCommandWithCaller = 10;
constexpr std::uint8_t kMoved = 11;
constexpr std::uint8_t kMovedFirst = 12;

std::uint8_t tag_of(const ServiceRecord& record) {
  if (record.kind == StoredKind::kEnd && record.version != 0) return kCheckedEnd;
  if (record.kind == StoredKind::kCommand && !record.caller.empty()) return kCommandWithCaller;
  return static_cast<std::uint8_t>(record.kind);
}

// Reads the fields that follow `tag`.  Returns true if this kind of record goes on with
// ServiceRecord::bytes, and false if the entry must end here.
bool read_fields(std::uint8_t tag, FieldReader& in, ServiceRecord& record) {
  if (record.kind == StoredKind::kCommand) {
    record.key = {in.number(), in.number()};
    if (const std::uint64_t after = in.number(); after != 0) record.after = Position{after - 1};
    if (tag == kCommandWithCaller) record.caller = in.text();
  } else if (record.kind == StoredKind::kIdentity) {
    record.version = in.version();
  } else if (record.kind == StoredKind::kCheck) {
    record.mark = Position{in.number()};
    record.history = in.number();
    record.answers = in.number();
    return false;
  } else if (record.kind == StoredKind::kEnd) {
    record.mark = Position{in.number()};
    record.size = in.number();
    record.checksum = in.number();
    record.history = in.number();
    if (tag != kCheckedEnd) return false;
    record.version = in.version();
    record.answers = in.number();
    record.state = in.number();
    record.resumed_ms = in.number();
  }
  return record.kind != StoredKind::kMark && record.kind != StoredKind::kResume;
}

}  // namespace

void put_varint(std::uint64_t number, std::string& out) {
  for (; number >= 0x80; number >>= 7)
    out += static_cast<char>(number | 0x80);
  out += static_cast<char>(number);
}

Payload encode_service_record(const ServiceRecord& record) {
  std::string out;
  out.reserve(kRecordOverheadBytes + record.bytes.size());
  const auto put = [&out](std::initializer_list<std::uint64_t> numbers) {
    for (const std::uint64_t number : numbers)
      put_varint(number, out);
  };
  out.append(kServiceMagic);
  if (record.origin) put({record.is_first ? kMovedFirst : kMoved, record.origin->value});
  const std::uint8_t tag = tag_of(record);
  put({tag});
  if (record.kind == StoredKind::kCommand)
    put({record.key.client, record.key.sequence, record.after ? record.after->value + 1 : 0});
  if (tag == kCommandWithCaller) {
    put({record.caller.size()});
    out += record.caller;
  }
  if (record.kind == StoredKind::kIdentity) put({record.version});
  if (record.kind == StoredKind::kCheck) put({record.mark.value, record.history, record.answers});
  if (record.kind == StoredKind::kEnd)
    put({record.mark.value, record.size, record.checksum, record.history});
  if (tag == kCheckedEnd) put({record.version, record.answers, record.state, record.resumed_ms});
  return std::make_shared<const std::string>(std::move(out.append(record.bytes)));
}

ServiceRecord decode_service_record(std::string_view entry) {
  if (!entry.starts_with(kServiceMagic)) return {.kind = StoredKind::kForeign};
  FieldReader in(entry.substr(kServiceMagic.size()));
  ServiceRecord record;
  std::uint8_t tag = in.byte();
  if (tag == kMoved || tag == kMovedFirst) {
    record.is_first = tag == kMovedFirst;
    record.origin = Position{in.number(Position::max().value)};
    tag = in.byte();
  }
  record.kind = tag == kCheckedEnd          ? StoredKind::kEnd
                : tag == kCommandWithCaller ? StoredKind::kCommand
                                            : static_cast<StoredKind>(tag);
  const bool has_bytes = read_fields(tag, in, record);
  record.bytes = in.rest();
  const bool is_known = record.kind >= StoredKind::kCommand && record.kind <= StoredKind::kResume &&
                        in.is_whole() && (has_bytes || record.bytes.empty());
  return is_known && tag == tag_of(record) ? record
                                           : ServiceRecord{.kind = StoredKind::kUnreadable};
}

std::uint8_t FieldReader::byte() {
  is_whole_ = is_whole_ && !rest_.empty();
  return is_whole_ ? static_cast<std::uint8_t>(std::exchange(rest_, rest_.substr(1)).front()) : 0;
}

std::uint64_t FieldReader::number(std::uint64_t max) {
  std::size_t used = 0;
  const auto taken = take_varint([&used, rest = rest_]() -> std::optional<std::uint8_t> {
    if (used == rest.size()) return std::nullopt;
    return static_cast<std::uint8_t>(rest[used++]);
  });
  if (is_whole_) rest_.remove_prefix(used);
  is_whole_ = is_whole_ && taken && *taken <= max;
  return is_whole_ ? *taken : 0;
}

std::uint32_t FieldReader::version() {
  const std::uint64_t taken = number(std::numeric_limits<std::uint32_t>::max());
  is_whole_ = is_whole_ && taken != 0;
  return static_cast<std::uint32_t>(taken);
}

std::string_view FieldReader::text() {
  const std::uint64_t size = number();
  is_whole_ = is_whole_ && size <= rest_.size();
  return is_whole_ ? std::exchange(rest_, rest_.substr(size)).substr(0, size) : "";
}

}  // namespace holdfast::protocol_service
