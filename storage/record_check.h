#pragma once

// Decodes one LevelDB key and value and checks them against the storage format.

#include <string>
#include <string_view>
#include <variant>

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// A decoded record.
struct StoredRecord {
  // The contents of a record that holds no positions.  It is std::monostate for the record of one
  // position, and for a run (a record with several entries).
  std::variant<std::monostate, Metadata, StoreNote, StoreSummary> other;
  // All positions of the record; for a note or a summary, the position beside which it lies.
  Interval positions;
  // The states of those positions of the record that the caller of decode() has asked for.
  std::vector<Action> actions;
  // Says up to which position the stored values are known to be chosen (learned_mark.h).
  RecordMark mark;

  bool has_positions() const { return other.index() == 0; }

  // Returns the mark that the record carries, whatever its kind, or 0.
  Position learned_below() const {
    if (const auto* const note = std::get_if<StoreNote>(&other)) return note->learned_below;
    if (const auto* const all = std::get_if<StoreSummary>(&other)) return all->learned_below;
    return has_positions() ? mark.learned_below : Position{};
  }

  bool is_run() const { return positions.first != positions.last; }
};

class RecordCheck {
 public:
  // `path` and `codec` must outlive this object.
  RecordCheck(const std::string& path, Codec& codec) : path_(path), codec_(codec) {}

  // Decodes a record into `out`.  Fails with kForeign for a key or record that cannot belong to a
  // log, and with kCorrupt for a damaged log record.  The error text names the key and the
  // directory.
  StoreResult<void> decode(std::string_view key,
                           std::string_view value,
                           const RunPart& wanted,
                           StoredRecord& out);

  tl::unexpected<StoreError> refuse(StoreError::Kind kind,
                                    std::string_view key,
                                    std::string_view why) const;

 private:
  StoreResult<void> decode_beside(std::string_view key,
                                  std::string_view value,
                                  StoredRecord& out) const;
  StoreResult<void> undecoded(std::string_view key,
                              std::string_view value,
                              const CodecError& error) const;
  StoreResult<void> check_key(std::string_view key, Position position) const;

  const std::string& path_;
  Codec& codec_;
};

}  // namespace holdfast::storage
