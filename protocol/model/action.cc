#include "protocol/model/action.h"

#include <memory>
#include <string>
#include <utility>

#include "protocol/env/hash.h"

namespace holdfast {

Value Value::nop() {
  return {};
}

Value Value::tombstone_for(Position begin_at) {
  Value value;
  value.tombstone = true;
  value.begin_at = begin_at;
  return value;
}

Value Value::append(Payload bytes, IdempotencyKey key) {
  HOLDFAST_REQUIRE(bytes != nullptr);
  Value value;
  value.type = ValueType::kAppend;
  value.checksum = hash_bytes(*bytes);
  value.bytes = std::move(bytes);
  value.key = key;
  return value;
}

Value Value::truncate(Position to) {
  Value value;
  value.type = ValueType::kTruncate;
  value.to = to;
  return value;
}

Value Value::members(MemberListPtr list) {
  HOLDFAST_REQUIRE(list && list->version > 0 && !list->members.empty());
  Value value;
  value.list = std::move(list);
  return value;
}

Value Value::abridged() const {
  constexpr std::size_t kShortBytes = 64;
  if (type != ValueType::kAppend || bytes->size() <= kShortBytes) return *this;
  const std::string summary =
      std::to_string(bytes->size()) + " bytes with the hash " + std::to_string(hash_bytes(*bytes));
  Value value = append(std::make_shared<const std::string>(summary), key);
  value.stamp = stamp;
  return value;
}

bool Value::operator==(const Value& other) const {
  if (type != other.type || tombstone != other.tombstone || to != other.to || key != other.key ||
      stamp != other.stamp || !(list == other.list)) {
    return false;
  }
  if (type != ValueType::kAppend) return true;
  HOLDFAST_CHECK(bytes != nullptr && other.bytes != nullptr);
  return bytes == other.bytes || *bytes == *other.bytes;
}

std::uint64_t Value::digest() const {
  switch (type) {
    case ValueType::kNop:
      return list ? mix(4, list->digest()) : tombstone ? 2 : 1;
    case ValueType::kTruncate:
      return mix(3, to.value);
    case ValueType::kAppend:
      return mix(mix(key.client, key.sequence), checksum ? *checksum : hash_bytes(*bytes));
  }
  HOLDFAST_UNREACHABLE("value type");
}

std::optional<Position> begin_from(const Action& action) {
  if (!action.learned) return std::nullopt;
  HOLDFAST_REQUIRE(action.value.has_value(), action.position);
  switch (action.value->type) {
    case ValueType::kTruncate:
      return action.value->to;
    case ValueType::kNop:
      if (action.value->tombstone) return action.position.next();
      return std::nullopt;
    case ValueType::kAppend:
      return std::nullopt;
  }
  HOLDFAST_UNREACHABLE("value type");
}

}  // namespace holdfast
