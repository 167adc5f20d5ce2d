#pragma once

// Encodes the entries of a page or of a backup as a run, the compact format for a batch of entries
// (protocol/model/run.h).

#include <cstdint>
#include <string>

#include "protocol/client/messages.h"
#include "protocol/model/run.h"

namespace holdfast::protocol_client {

class PageRunWriter {
 public:
  // Appends to `out`, which must outlive the writer.
  explicit PageRunWriter(std::string& out) : writer_(out) {}

  // Of an entry's stamp, readers get only the time and whether that time is unsure.  The run needs
  // no checksum, because the frame or the backup file around it has one.
  void add(const ReadEntry& entry) {
    total_bytes_ += entry.bytes->size();
    const Stamp stamp{entry.time_ms, total_bytes_, {entry.is_time_unsure ? 1u : 0u}};
    writer_.add({entry.position, *entry.bytes, entry.key, stamp});
  }

 private:
  RunWriter writer_;
  std::uint64_t total_bytes_ = 0;
};

inline ReadEntry read_entry_of(const RunEntry& entry) {
  return {
      entry.position, entry.copy_bytes(), entry.key, entry.stamp.time_ms, entry.stamp.is_unsure()};
}

}  // namespace holdfast::protocol_client
