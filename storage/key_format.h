#pragma once

// Converts between log positions and LevelDB keys, in exactly the format of the replicated log of
// Apache Mesos.  A key is position + 1 in decimal: ten digits if the number fits, else the letter
// 'A' and twenty digits.  The number 0 is the key of the metadata record.  'A' sorts after every
// digit, so keys ascend with positions.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/model/types.h"

namespace holdfast::storage {

inline constexpr std::string_view kMetadataKey = "0000000000";

// The store's bookkeeping records, summaries and notes (protocol/model/store_notes.h), are stored
// under the key of a position followed by one of these letters.
inline constexpr char kSummarySuffix = 's';
inline constexpr char kNoteSuffix = 't';

// The key of one position.  The object owns the bytes that view() points to.
class RecordKey {
 public:
  // Requires: position <= Position::max().
  explicit RecordKey(Position position);

  std::string_view view() const { return {text_.data() + start_, text_.size() - start_}; }

 private:
  std::array<char, 21> text_;
  std::uint8_t start_;
};

// Returns the position that `key` encodes, or nullopt for the metadata key and for invalid keys.
std::optional<Position> position_of(std::string_view key);

// Like position_of(), but also for the key of a summary or a note.
inline std::optional<Position> place_of(std::string_view key) {
  if (key.ends_with(kSummarySuffix) || key.ends_with(kNoteSuffix)) key.remove_suffix(1);
  return position_of(key);
}

// Returns the key under which Mesos up to 1.11.0 stored `position`.  From position 2^31 - 1 on, its
// 32-bit arithmetic wrapped around (MESOS-10216), so that keys collide and do not ascend.
std::string wrapped_key(Position position);

}  // namespace holdfast::storage
