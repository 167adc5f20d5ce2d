#pragma once

// The unit in which the coordinator, the replica and the store handle records: a run of one or more
// consecutive positions.  docs/internals/proofs.md, 20, says why that changes no decision.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/tracer.h"

#include "protocol/model/key_table.h"
#include "protocol/model/run.h"

namespace holdfast {

// Two or more appends at consecutive positions, in the encoding of run.h.  The same bytes go into
// the frame and into each member's stored record.
struct EncodedRun {
  std::string bytes;
  // The other fields follow from `bytes`.
  std::uint64_t count = 0;
  std::size_t payload_bytes = 0;
  std::vector<KeyedPosition> keys;
  LastStamp last_stamp;
  // Without its payload.
  RunEntry last;

  // Call with each entry of `bytes`, in their order.
  void note(const RunEntry& entry);
};

using EncodedRunPtr = std::shared_ptr<const EncodedRun>;

// True if both are null, or have the same entries at the same positions.
inline bool have_same_entries(const EncodedRunPtr& a, const EncodedRunPtr& b) {
  return a == b || (a && b && a->bytes == b->bytes);
}

struct RecordRun {
  // A run takes further entries up to this size, in which each entry counts kEntryBytes more than
  // its payload.  So it fits into one frame, and into one stored record.
  static constexpr std::size_t kBytesMax = 128 << 10;
  static constexpr std::size_t kEntryBytes = 64;

  // NOLINTNEXTLINE(google-explicit-constructor): a single record is a run of one
  RecordRun(Action record, EncodedRunPtr entries = nullptr)
      : first(std::move(record)),
        encoded(std::move(entries)) {}

  // The record of the first position.  The others have the same ballots and the same `learned`.
  Action first;
  // All entries, including the first.  Null in a run of one, whose value need not be an append.
  EncodedRunPtr encoded;

  std::uint64_t count() const { return encoded ? encoded->count : 1; }

  Position last() const { return first.position + (count() - 1); }

  // The sum of Value::size() over all positions.
  std::size_t size() const {
    return encoded ? encoded->payload_bytes : first.value ? first.value->size() : 0;
  }

  // Appends the record of each position in [from, to] to `out`.
  void copy_to(std::vector<Action>& out, Position from = {}, Position to = Position::max()) const;
  std::vector<Action> records() const;

  void write_to(RunWriter& writer) const;

  // These two require that the run has values.
  void add_keys_to(KeyTable& keys) const;
  void add_stamp_to(LastStamp& stamp) const;

  // Calls `record(position, digest)` for each position whose event the tracer does not abbreviate.
  template <typename Record>
  void trace(Tracer& tracer, EventKind kind, const Record& record) const {
    if (!first.value->bytes || !tracer.extends_run(kind, first.position.value))
      record(first.position, first.value->digest());
    if (!encoded) return;
    RunReader reader(encoded->bytes);
    const RunEntry* entry = reader.next();
    for (Position p = first.position.next(), end = last(); p <= end; p = p.next()) {
      if (tracer.extends_run(kind, p.value)) continue;
      while (entry->position < p)
        entry = reader.next();
      record(p, entry->digest());
    }
  }
};

// Returns `records` as runs that are as long as continues_run() and RecordRun::kBytesMax allow.
std::vector<RecordRun> runs_of(std::span<const Action> records);

}  // namespace holdfast
