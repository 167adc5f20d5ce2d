#pragma once

// The encoding of a *run*: several entries in ascending order of position.  To save space, each
// entry stores only the fields that cannot be derived from the entry before it.  Records, messages,
// pages and backups all use this encoding (docs/internals/storage.md).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/action.h"

namespace holdfast {

struct RunEntry {
  // The maximum size of an encoded entry without its payload.
  static constexpr std::size_t kOverheadMax = 80;

  Position position{};
  std::string_view bytes{};
  IdempotencyKey key{};
  Stamp stamp{};
  std::optional<std::uint64_t> checksum{};

  // Requires: `value` is an append, and outlives the result.
  static RunEntry of(Position position, const Value& value) {
    return {position, *value.bytes, value.key, value.stamp, value.checksum};
  }

  // Sets `value` to the append that this entry describes, with `payload` as its bytes.
  void fill(Value& value, Payload payload) const;

  Payload copy_bytes() const { return std::make_shared<const std::string>(bytes); }

  // See Value::digest().
  std::uint64_t digest() const;

  bool operator==(const RunEntry&) const = default;
};

// Returns true if the two records differ in nothing but their positions and their entries.
inline bool may_share_run(const Action& a, const Action& b) {
  const auto is_append = [](const Action& each) {
    return each.value && each.value->type == ValueType::kAppend;
  };
  return is_append(a) && is_append(b) && a.promised == b.promised && a.performed == b.performed &&
         a.learned == b.learned;
}

// Returns true if `next` can directly follow `before` in one run, in a stored record or in the
// reply to a fetch.
inline bool continues_run(const Action& before, const Action& next) {
  return next.position == before.position.next() && may_share_run(before, next);
}

class RunWriter {
 public:
  // Appends to `out`, which must outlive the writer.
  explicit RunWriter(std::string& out) : out_(out) {}

  // Requires: positions ascend from call to call.
  void add(const RunEntry& entry);

  // Adds all entries of the well-formed encoding `run`, whose last entry is `last`.
  void add_all(std::string_view run, const RunEntry& last);

 private:
  std::string& out_;
  Position next_;
  IdempotencyKey key_;
  Stamp stamp_;
};

class RunReader {
 public:
  explicit RunReader(std::string_view bytes) : rest_(bytes) {}

  // Returns the next entry, which is valid until the next call.  Returns null at the end of the
  // bytes, and if they are malformed.  Checksums are not verified.
  const RunEntry* next();

  // True if all bytes have been read as entries.
  bool is_complete() const { return rest_.empty() && !is_malformed_; }

  std::string_view unread() const { return rest_; }

 private:
  std::uint64_t number();

  std::string_view rest_;
  RunEntry entry_;
  Position next_;
  bool is_malformed_ = false;
};

}  // namespace holdfast
