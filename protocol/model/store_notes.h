#pragma once

// Notes and summaries: the two kinds of bookkeeping record that a store writes next to its newest
// entry (docs/internals/storage.md).

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/model/replica_store.h"

namespace holdfast {

// The progress of the scrub, which checks all stored records in the background, round after round.
// Times are in Unix milliseconds.
struct ScrubPlace {
  // The positions that the present round has yet to check; absent between rounds.
  std::optional<Interval> rest{};
  std::uint64_t began_ms = 0;
  // When the last complete round began.
  std::uint64_t verified_ms = 0;

  bool operator==(const ScrubPlace&) const = default;
};

// The state that changes too often to be stored in the metadata record.  The newest note is the
// valid one.
struct StoreNote {
  Position learned_below{};
  std::uint64_t count = 0;
  Watermarks watermarks{};
  VoterMarks marks{};
  ScrubPlace scrub{};
};

// The state of the learned records when the summary was written.  See Restored for the fields.
struct StoreSummary {
  Position learned_below{};
  Begin begin{};
  // The position of the record (a TRUNCATE or a tombstone) that set `begin`.
  Position begin_from{};
  IntervalSet learned{};
  std::vector<KeyedPosition> keys{};
  Position keys_from{};
  LastStamp last_stamp{};
  FilledPositions filled{};
};

}  // namespace holdfast
