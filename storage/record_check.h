#pragma once

// Decodes one LevelDB key and value and checks them against the storage format.  Used by the store
// and by inspect().

#include <string>
#include <string_view>
#include <variant>

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// A decoded record.  A legacy PROMISE record is converted to the equivalent Metadata.
using Entry = std::variant<Metadata, Action>;

class RecordCheck {
 public:
  // `path` and `codec` must outlive this object.
  RecordCheck(const std::string& path, Codec& codec) : path_(path), codec_(codec) {}

  // Decodes the complete record.  Fails with kForeign for a key or record that cannot belong to a
  // log, and with kCorrupt for a damaged log record.  The error text names the key and the
  // directory.
  StoreResult<Entry> whole(std::string_view key, std::string_view value);

  // Like whole(), but skips the payload of an append, which is left empty in the result.
  StoreResult<Entry> outline(std::string_view key, std::string_view value);

  // Returns the mark (learned_mark.h) of the last action record that whole() or outline() decoded.
  const RecordMark& mark() const { return mark_; }

 private:
  StoreResult<Entry> judge(std::string_view key,
                           std::string_view value,
                           tl::expected<Record, CodecError> record);
  tl::unexpected<StoreError> refuse(StoreError::Kind kind,
                                    std::string_view key,
                                    std::string_view why) const;
  StoreResult<Entry> misplaced(std::string_view key, Position position) const;

  const std::string& path_;
  Codec& codec_;
  RecordMark mark_;
};

}  // namespace holdfast::storage
