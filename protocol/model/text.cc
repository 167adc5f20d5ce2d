#include "protocol/model/text.h"

#include <optional>

#include "protocol/env/check.h"

namespace holdfast {
namespace {

// The text of a record shows at most this many bytes of its payload.
constexpr std::size_t kBytesShown = 40;

std::string number(std::uint64_t value) {
  return std::to_string(value);
}

std::string printable(std::string_view bytes) {
  std::string text;
  for (const char c : bytes.substr(0, kBytesShown))
    text += c >= 0x20 && c < 0x7f && c != '"' ? c : '.';
  if (bytes.size() > kBytesShown) text += "...";
  return text;
}

std::string tombstone_text(const std::optional<Position>& begin_at, ValueText as) {
  switch (as) {
    case ValueText::kDigest:
      return "tombstone, begin made at " + (begin_at ? number(begin_at->value) : "none");
    case ValueText::kBytes:
      return "tombstone";
    case ValueText::kRecord:
      return "NOP tombstone" + (begin_at ? " begin_at=" + number(begin_at->value) : "");
  }
  HOLDFAST_UNREACHABLE("form of a value");
}

std::string entry_text(const Value& value, ValueText as) {
  switch (as) {
    case ValueText::kDigest:
      return hash_text(value.digest()) + " of " + number(value.size()) + " bytes";
    case ValueText::kBytes:
      return '"' + *value.bytes + '"';
    case ValueText::kRecord: {
      std::string text = number(value.size()) + " bytes \"" + printable(*value.bytes) + '"';
      if (value.key != IdempotencyKey{}) {
        text += " key=" + number(value.key.client) + '.' + number(value.key.sequence);
      }
      if (value.stamp) text += " time_ms=" + number(value.stamp.time_ms);
      return value.checksum ? text : text + " (no checksum)";
    }
  }
  HOLDFAST_UNREACHABLE("form of a value");
}

}  // namespace

std::string_view status_name(Status status) {
  switch (status) {
    case Status::kVoting:
      return "VOTING";
    case Status::kRecovering:
      return "RECOVERING";
    case Status::kStarting:
      return "STARTING";
    case Status::kEmpty:
      return "EMPTY";
  }
  return "unknown status";
}

std::string_view type_name(ValueType type, Letters letters) {
  const bool upper = letters == Letters::kUpper;
  switch (type) {
    case ValueType::kNop:
      return upper ? "NOP" : "nop";
    case ValueType::kAppend:
      return upper ? "APPEND" : "append";
    case ValueType::kTruncate:
      return upper ? "TRUNCATE" : "truncate";
  }
  return "";
}

std::string ballot_text(Ballot ballot, BallotText as) {
  if (ballot.round() == 0) return number(ballot.value);
  const std::uint64_t incarnation = ballot.value >> 8 & 0xffff;
  const bool shown = incarnation != 0 || as == BallotText::kFull;
  return number(ballot.round()) + (shown ? '.' + number(incarnation) : "") + '.' +
         number(ballot.proposer().value);
}

std::string list_text(const MemberList& list) {
  const auto names = [](const std::vector<ListedMember>& members) {
    std::string text;
    for (const ListedMember& member : members)
      text += (text.empty() ? "" : ",") + number(member.id.value);
    return text;
  };
  const std::string goal = list.goal.empty() ? "" : " goal=" + names(list.goal);
  return names(list.members) + " version=" + number(list.version) + goal;
}

std::string value_text(const Value& value, ValueText as) {
  const std::string type(
      type_name(value.type, as == ValueText::kRecord ? Letters::kUpper : Letters::kLower));
  switch (value.type) {
    case ValueType::kNop:
      if (value.list) return type + " members " + list_text(*value.list);
      return value.tombstone ? tombstone_text(value.begin_at, as) : type;
    case ValueType::kAppend:
      return type + ' ' + entry_text(value, as);
    case ValueType::kTruncate:
      return type + (as == ValueText::kDigest ? " to " : " to=") + number(value.to.value);
  }
  HOLDFAST_UNREACHABLE("value type");
}

std::string hash_text(std::uint64_t hash) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (int shift = 60; shift >= 32; shift -= 4)
    text += kDigits[hash >> shift & 0xf];
  return text;
}

}  // namespace holdfast
