#include "storage/record_check.h"

#include <utility>

#include "storage/key_format.h"
#include "storage/old_records.h"

namespace holdfast::storage {

namespace {

constexpr std::size_t kShownBytes = 16;

std::string printable(std::string_view key) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string text;
  for (const char c : key.substr(0, 40)) {
    const auto byte = static_cast<std::uint8_t>(c);
    if (byte >= 0x20 && byte < 0x7f) {
      text += c;
    } else {
      text.append("\\x").append(1, kDigits[byte >> 4]).append(1, kDigits[byte & 15]);
    }
  }
  return text;
}

std::string hex(std::string_view bytes) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string text;
  for (const char c : bytes.substr(0, kShownBytes)) {
    const auto byte = static_cast<std::uint8_t>(c);
    text.append(1, kDigits[byte >> 4]).append(1, kDigits[byte & 15]);
  }
  if (bytes.size() > kShownBytes) text += "...";
  return text;
}

}  // namespace

tl::unexpected<StoreError> RecordCheck::refuse(StoreError::Kind kind,
                                               std::string_view key,
                                               std::string_view why) const {
  std::string text = path_ + ": record " + printable(key) + ": ";
  text.append(why);
  return tl::unexpected(StoreError{kind, std::move(text)});
}

StoreResult<void> RecordCheck::check_key(std::string_view key, Position position) const {
  if (key == RecordKey(position).view()) return {};
  if (key == wrapped_key(position)) {
    return refuse(
        StoreError::Kind::kForeign,
        key,
        "holds position " + std::to_string(position.value) +
            " under a key that wrapped around: Mesos up to 1.11.0 computed keys in 32 bits, so "
            "that from position 2147483647 on records went to wrong keys and over others "
            "(MESOS-10216).  Lost records cannot be told from positions that were never written, "
            "so no release can trust this directory.  Keep it, and give this member a copy of an "
            "intact member's directory; if all are damaged like this, read their entries with the "
            "Mesos that wrote them and append them to a new log");
  }
  return refuse(
      StoreError::Kind::kCorrupt,
      key,
      "holds position " + std::to_string(position.value) + ", which belongs under another key");
}

StoreResult<void> RecordCheck::undecoded(std::string_view key,
                                         std::string_view value,
                                         const CodecError& error) const {
  if (key != kMetadataKey && !place_of(key)) {
    return refuse(StoreError::Kind::kForeign, key, "is not the key of a log record");
  }
  return refuse(StoreError::Kind::kCorrupt,
                key,
                error.text + "; it has " + std::to_string(value.size()) +
                    " bytes and begins with " + hex(value));
}

StoreResult<void> RecordCheck::decode_beside(std::string_view key,
                                             std::string_view value,
                                             StoredRecord& out) const {
  const Position at = *place_of(key);
  out.positions = {at, at};
  bool fits = true;
  if (key.ends_with(kNoteSuffix)) {
    auto note = Codec::decode_note(value);
    if (!note) return undecoded(key, value, note.error());
    fits = note->learned_below <= at.next();
    out.other = std::move(*note);
  } else {
    auto summary = Codec::decode_summary(value);
    if (!summary) return undecoded(key, value, summary.error());
    fits = summary->learned_below <= at.next() && !summary->learned.first_from(at.next());
    out.other = std::move(*summary);
  }
  if (fits) return {};
  return refuse(StoreError::Kind::kCorrupt, key, "calls positions above its own learned");
}

StoreResult<void> RecordCheck::decode(std::string_view key,
                                      std::string_view value,
                                      const RunPart& wanted,
                                      StoredRecord& out) {
  out.other.emplace<std::monostate>();
  out.actions.clear();
  if ((key.ends_with(kNoteSuffix) || key.ends_with(kSummarySuffix)) && place_of(key))
    return decode_beside(key, value, out);
  if (Codec::is_run(value)) {
    const auto positions = codec_.decode_run(value, wanted, out.actions, out.mark);
    if (!positions) return undecoded(key, value, positions.error());
    out.positions = *positions;
    return check_key(key, positions->last);
  }
  auto record = wanted.has_payloads ? codec_.decode_record(value, &out.mark)
                                    : codec_.outline_record(value, &out.mark);
  if (!record) return undecoded(key, value, record.error());
  if (auto* action = std::get_if<Action>(&*record)) {
    const Position at = action->position;
    out.positions = {at, at};
    if (wanted.positions.first <= at && at <= wanted.positions.last)
      out.actions.push_back(std::move(*action));
    return check_key(key, at);
  }
  if (key != kMetadataKey) {
    return refuse(position_of(key) ? StoreError::Kind::kCorrupt : StoreError::Kind::kForeign,
                  key,
                  "holds metadata, which belongs under another key");
  }
  out.positions = {};
  auto* const stored = std::get_if<Metadata>(&*record);
  out.other =
      stored != nullptr ? std::move(*stored) : metadata_of(std::get<LegacyPromise>(*record));
  return {};
}

}  // namespace holdfast::storage
