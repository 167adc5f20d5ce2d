#pragma once

// Checks that two simulated runs with the same seed, options and faults produce the same events,
// and finds the first difference.
//
// The first run writes an EventLog, and the second run compares itself with that log through an
// EventFollower; both classes receive the simulator's events as an EventSink.  A log can be saved
// and loaded, so runs from different processes or builds can be compared.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "sim/event_record.h"

namespace holdfast::sim {

// Records all events of a run.
class EventLog final : public EventSink {
 public:
  void on_world_event(const EventRecord& record) override { records_.push_back(record); }

  const std::vector<EventRecord>& records() const { return records_; }

  // Serialises the log, in this machine's byte order.
  std::string save() const;

  // Parses the output of save().  Returns an error message for any other input.
  static tl::expected<EventLog, std::string> load(std::string_view bytes);

 private:
  std::vector<EventRecord> records_;
};

struct Divergence {
  // The first event that differs, as each run produced it.  Nullopt if that run had already ended.
  std::optional<EventRecord> first;
  std::optional<EventRecord> second;
  // Up to 20 events that preceded the difference in both runs, oldest first.
  std::vector<EventRecord> before;
};

// Returns a paragraph with the two differing events, the preceding events, and common causes of
// nondeterminism.
std::string to_string(const Divergence& divergence);

// Compares the events of a running simulation with a recorded log.  `log` must outlive this object.
class EventFollower final : public EventSink {
 public:
  explicit EventFollower(const EventLog& log) : log_(log) {}

  void on_world_event(const EventRecord& record) override;

  // Call this after the second run has ended.  Returns nullopt if the two runs are identical.
  std::optional<Divergence> finish() const;

 private:
  Divergence diverged_at(std::size_t index, std::optional<EventRecord> second) const;

  const EventLog& log_;
  std::size_t next_ = 0;
  std::optional<Divergence> divergence_;
};

}  // namespace holdfast::sim
