#include "protocol/service/records.h"

#include <memory>
#include <utility>

namespace holdfast::protocol_service {
namespace {

// The log entries that a replicated service writes begin with these bytes.  No valid UTF-8 text
// does, so a client's text entry is never taken for one of them.
constexpr std::string_view kServiceMagic = "\x89hfs";

}  // namespace

void put_varint(std::uint64_t number, std::string& out) {
  for (; number >= 0x80; number >>= 7)
    out += static_cast<char>(number | 0x80);
  out += static_cast<char>(number);
}

Payload encode_service_record(const ServiceRecord& record) {
  std::string out;
  out.reserve(kRecordOverheadBytes + record.bytes.size());
  out.append(kServiceMagic) += static_cast<char>(record.kind);
  if (record.kind == ServiceRecord::Kind::kCommand) {
    put_varint(record.key.client, out);
    put_varint(record.key.sequence, out);
    put_varint(record.after ? record.after->value + 1 : 0, out);
  } else if (record.kind == ServiceRecord::Kind::kEnd) {
    for (const auto number : {record.mark.value, record.size, record.checksum, record.history})
      put_varint(number, out);
  }
  return std::make_shared<const std::string>(std::move(out.append(record.bytes)));
}

ServiceRecord decode_service_record(std::string_view entry) {
  using Kind = ServiceRecord::Kind;
  if (!entry.starts_with(kServiceMagic)) return {.kind = Kind::kForeign};
  entry.remove_prefix(kServiceMagic.size());
  const auto next_byte = [&]() -> std::optional<std::uint8_t> {
    if (entry.empty()) return std::nullopt;
    return static_cast<std::uint8_t>(std::exchange(entry, entry.substr(1)).front());
  };
  ServiceRecord record{.kind = static_cast<Kind>(next_byte().value_or(0))};
  bool is_whole = record.kind >= Kind::kCommand && record.kind <= Kind::kEnd;
  const auto number = [&] {
    const std::optional<std::uint64_t> taken = take_varint(next_byte);
    is_whole = is_whole && taken;
    return taken.value_or(0);
  };
  if (record.kind == Kind::kCommand) {
    record.key = {number(), number()};
    if (const std::uint64_t after = number(); after != 0) record.after = Position{after - 1};
  } else if (record.kind == Kind::kEnd) {
    record.mark = Position{number()};
    record.size = number();
    record.checksum = number();
    record.history = number();
  }
  record.bytes = entry;
  if (record.kind == Kind::kMark || record.kind == Kind::kEnd) is_whole = is_whole && entry.empty();
  return is_whole ? record : ServiceRecord{.kind = Kind::kUnreadable};
}

}  // namespace holdfast::protocol_service
