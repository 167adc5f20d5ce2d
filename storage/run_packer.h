#pragma once

// Decides which positions of a batch share one stored record, a *run*.  These two rules ensure
// that no position is ever in two records:
//   - A run is written only where no position has a record, or over a run with the same bounds.
//   - Any other write into a run *dissolves* it into single records, in the same batch.

#include <cstddef>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <leveldb/write_batch.h>

#include "storage/learned_mark.h"
#include "storage/record_cursor.h"

namespace holdfast::storage {

class RunPacker {
 public:
  using Written = LearnedMark::Written;

  // A run has at most about `run_bytes`.  `db`, `path` and `out` must outlive the packer.
  RunPacker(leveldb::DB& db,
            const std::string& path,
            std::size_t run_bytes,
            leveldb::WriteBatch& out);

  void restore(const Restored& restored);

  // Adds the records for `written` to the LevelDB batch, as runs where the rules at the top of this
  // file allow them.  If a run is dissolved, its positions below `bound` are left out.  Fails if a
  // stored record cannot be read.
  StoreResult<void> put(const std::vector<Written>& runs, Position bound);

 private:
  std::vector<Written> fitted(const std::vector<Written>& written,
                              std::deque<RecordRun>& singles) const;
  // Each of these two puts the first elements of `rest`, and returns their number.
  std::size_t put_new(std::span<const Written> rest);
  std::size_t put_over(const StoredRecord& run, std::span<const Written> rest, Position bound);
  void put_together(std::span<const Written> run);
  void put_single(const Written& one);
  void put_value(Interval positions);

  leveldb::DB& db_;
  const std::string& path_;
  const std::size_t run_bytes_;
  leveldb::WriteBatch& out_;
  // Every position that has a record or is truncated.
  IntervalSet stored_;
  Codec codec_;
  std::string value_;
  std::vector<const RecordRun*> runs_;
};

}  // namespace holdfast::storage
