#pragma once

// Helpers with which a simulated application records its operations as trace events
// (protocol/model/events.h).

#include <cstdint>
#include <vector>

#include "protocol/env/tracer.h"

#include "protocol/log.h"
#include "protocol/model/action.h"
#include "protocol/model/events.h"

#include "properties/judge_set.h"

namespace holdfast::scenarios {

inline std::uint64_t word(Outcome outcome) {
  return static_cast<std::uint64_t>(outcome);
}

inline void record_refusal(Tracer& tracer, std::uint64_t op, const ReadError& error) {
  tracer.record(EventKind::kReadRefused,
                {op, static_cast<std::uint64_t>(error.kind), error.position.value});
}

// `Entries` holds Entry or protocol_client::ReadEntry.  `judges` may be null; otherwise they are
// shown the fields of each entry, of which an event has only a digest.
template <typename Entries>
void record_read_entries(Tracer& tracer,
                         std::uint64_t op,
                         const Entries& entries,
                         properties::JudgeSet* judges) {
  properties::NoHoles* const judge = judges == nullptr ? nullptr : judges->no_holes();
  for (const auto& entry : entries) {
    const Value value = Value::append(entry.bytes, entry.key);
    if (judge != nullptr) judge->show_entry(value);
    tracer.record(EventKind::kReadEntry, {op, entry.position.value, value.digest()});
  }
}

// Reads the positions of `range`, and records the call, each entry that it returns, and the
// outcome.
inline ReadResult<std::vector<Entry>> recorded_read(Tracer& tracer,
                                                    std::uint64_t op,
                                                    Log::Reader& reader,
                                                    Interval range,
                                                    properties::JudgeSet* judges = nullptr) {
  const auto [from, to] = range;
  tracer.record(EventKind::kReadCalled, {op, from.value, to.value});
  auto entries = reader.read(from, to);
  if (entries) {
    record_read_entries(tracer, op, *entries, judges);
  } else {
    record_refusal(tracer, op, entries.error());
  }
  const Outcome outcome = entries ? Outcome::kOk : Outcome::kFailed;
  tracer.record(EventKind::kReadReturned, {op, word(outcome), from.value, to.value});
  return entries;
}

}  // namespace holdfast::scenarios
