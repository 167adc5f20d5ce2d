#pragma once

// Finds a replica's state in a database, from the newest summary or from all records.

#include <cstdint>
#include <optional>
#include <string>

#include "storage/record_cursor.h"
#include "storage/restorer.h"

namespace holdfast::storage {

struct Scanned {
  Restorer restorer;
  // The replica's state.  Its unlearned records lack their payloads until read_payloads() is
  // called.
  Restored restored{};
  // No key but that of the metadata is below this position.
  Position lowest = Position::max();
  // The size of the records that no summary covers.
  std::uint64_t bytes = 0;
  bool has_read_all = false;
};

StoreResult<Scanned> scan_all(RecordCursor cursor);

// Reads everything if there is no summary.  See Restorer for `key_positions`.  The summary is not
// believed at the positions `changed`, whose records a repair has removed or replaced.
StoreResult<Scanned> scan_from_summary(RecordCursor cursor,
                                       const std::string& path,
                                       std::size_t key_positions = Restored::kKeyPositionsMax,
                                       const IntervalSet& changed = {});

// Compares the state found from the summary (`summarized`) with the state found by reading every
// record (`all`).  Fails with kCorrupt if they differ.
StoreResult<void> compare_scans(const Scanned& summarized,
                                const Restorer& all,
                                const std::string& path);

// Gives the unlearned records their payloads.
StoreResult<void> read_payloads(RecordCursor cursor, std::vector<Action>& unlearned);

}  // namespace holdfast::storage
