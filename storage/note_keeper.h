#pragma once

// Adds two kinds of bookkeeping records to the batches of a store (docs/internals/storage.md).  A
// *note* holds the part of the metadata that changes often.  A *summary* describes all learned
// records, so that a start need not read them.  This class knows only what the store has read and
// written, and nothing that is still in the replica's memory.

#include <cstdint>

#include <leveldb/write_batch.h>

#include "storage/learned_mark.h"
#include "storage/start_scan.h"

namespace holdfast::storage {

class NoteKeeper {
 public:
  // A summary is due after `summary_bytes` of records.
  NoteKeeper(const Scanned& scanned, std::uint64_t summary_bytes);

  // Call this first for each batch.  Returns true if the metadata record must be written.  That is
  // not needed if the batch has no metadata, or if a note can hold everything that is new in it.
  bool begin(const WriteBatch& batch);

  // Adds a note or a summary to `out` if they are due.  `out` has the other records of `batch`.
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
