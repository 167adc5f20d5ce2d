#pragma once

// The two kinds of record that a store keeps beside its newest entry (docs/internals/storage.md).

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/model/replica_store.h"

namespace holdfast {

// How far the repeated check of all records has come.  Times are in Unix milliseconds.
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
  // The position of the record that says `begin`.
  Position begin_from{};
  IntervalSet learned{};
  std::vector<KeyedPosition> keys{};
  Position keys_from{};
  LastStamp last_stamp{};
  FilledPositions filled{};
};

}  // namespace holdfast
