#pragma once

// Decodes one LevelDB key and value and checks them against the storage format.  Used by
// LevelDbStore and by inspect() (inspect.h).

#include <string>
#include <string_view>
#include <variant>

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// A decoded record.  An Action is the record of one log position.  A record of the old type
// PROMISE, which holds only a promised ballot, is converted to the equivalent Metadata.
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

  // Returns the mark of the last Action that whole() or outline() decoded.  A mark says up to which
  // position the stored values are known to be chosen (learned_mark.h).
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
