#pragma once

// Adds notes and summaries to the batches of a store (docs/internals/storage.md).  It knows only
// what the store has read and written, and nothing that is still in the replica's memory.

#include <cstdint>

#include <leveldb/write_batch.h>

#include "storage/learned_mark.h"
#include "storage/start_scan.h"

namespace holdfast::storage {

class NoteKeeper {
 public:
  // A summary is due after `summary_bytes` of records.
  NoteKeeper(const Scanned& scanned, std::uint64_t summary_bytes);

  // Takes note of the next batch.  Returns false if it has no metadata, or if a note can hold
  // everything that is new in the metadata.
  bool begin(const WriteBatch& batch);

  // Adds what is due to `out`, which has the other records of `batch`.
  void finish(const WriteBatch& batch,
              const LearnedMark& mark,
              const ScrubPlace& scrub,
              leveldb::WriteBatch& out);

 private:
  const std::uint64_t summary_bytes_;
  LearnedState learned_;
  Metadata metadata_;
  bool has_records_;
  std::uint64_t count_;
  std::uint64_t unsummarized_bytes_;
};

}  // namespace holdfast::storage
