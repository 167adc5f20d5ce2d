#include "storage/note_keeper.h"

#include <algorithm>
#include <string>

#include "protocol/env/check.h"

#include "storage/key_format.h"

namespace holdfast::storage {

NoteKeeper::NoteKeeper(const Scanned& scanned, std::uint64_t summary_bytes)
    : summary_bytes_(summary_bytes),
      learned_(scanned.restorer.learned()),
      metadata_(scanned.restored.metadata),
      has_records_(scanned.restored.end.has_value()),
      count_(metadata_.count),
      unsummarized_bytes_(scanned.bytes) {}

bool NoteKeeper::begin(const WriteBatch& batch) {
  has_records_ |= !batch.actions.empty();
  count_ = std::max(count_, batch.count);
  if (!batch.metadata) return false;
  count_ = std::max(count_, batch.metadata->count);
  metadata_.count = batch.metadata->count;
  metadata_.watermarks = batch.metadata->watermarks;
  metadata_.marks = batch.metadata->marks;
  if (has_records_ && metadata_ == *batch.metadata) return false;
  metadata_ = *batch.metadata;
  return true;
}

void NoteKeeper::finish(const WriteBatch& batch,
                        const LearnedMark& mark,
                        const ScrubPlace& scrub,
                        leveldb::WriteBatch& out) {
  const Position begin = learned_.begin().position;
  bool has_tombstone = false;
  for (const RecordRun& run : batch.actions) {
    const Action& action = run.first;
    if (!action.learned) continue;
    HOLDFAST_REQUIRE(action.value.has_value(), action.position);
    learned_.add(run);
    has_tombstone |= action.value->tombstone;
  }
  unsummarized_bytes_ += out.ApproximateSize();
  if (!has_records_) return;
  HOLDFAST_CHECK(mark.end().has_value());
  const auto put = [&](char suffix, const auto& record) {
    std::string value;
    Codec::encode_record(record, value);
    out.Put(std::string(RecordKey(*mark.end()).view()) + suffix, value);
  };
  // A summary describes all learned records, so that a start need not read them.  A batch of old
  // entries fetched from other members normally gets none, because the summary's key is at the end
  // of the log and would make their LevelDB table overlap all others.
  const bool summarizes = has_tombstone || (unsummarized_bytes_ >= summary_bytes_ && !batch.apart);
  if (summarizes) {
    StoreSummary summary = learned_.summary();
    summary.learned_below = mark.below();
    put(kSummarySuffix, summary);
    unsummarized_bytes_ = 0;
  }
  // A note is a small record with the state that changes too often for the metadata record.  Each
  // summary and each truncation needs a new one, because a start reads no note below the newest
  // summary, and a truncation deletes older notes.
  if (summarizes || batch.metadata || mark.needs_note() || learned_.begin().position != begin)
    put(kNoteSuffix, StoreNote{mark.below(), count_, metadata_.watermarks, metadata_.marks, scrub});
}

}  // namespace holdfast::storage
