#pragma once

// Records the events of a simulated run.  It counts them, mixes them into the run's fingerprint (a
// hash of all events), keeps the most recent ones for failure reports, and passes each one on to an
// optional sink.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "sim/event_record.h"
#include "sim/fingerprint.h"
#include "sim/world_queue.h"

namespace holdfast::sim {

class EventRecorder {
 public:
  static constexpr std::size_t kRecentEvents = 256;

  // Starts the record of `event`, which happens at `now`.  `content` is a hash of the event's data.
  // The record stays open until close().
  void open(Instant now, const QueuedEvent& event, std::uint64_t content);

  // Sets the node of the open event.  This is for events whose node is chosen only when they
  // happen.
  void set_node(NodeId node);

  // Mixes a 64-bit number into the run's fingerprint.
  void fold(std::uint64_t word) {
    if (is_on_) fingerprint_.fold(word);
  }

  // Completes the record of the open event, after the event has had all its effects.
  void close();

  // From now on `sink` receives each completed record.  Null removes the sink.
  void set_sink(EventSink* sink) { sink_ = sink; }

  // From now on events are only counted.  For benchmarks.  Requires: there is no sink.
  void turn_off();

  bool is_on() const { return is_on_; }

  // The number of events so far.
  std::uint64_t events() const { return events_; }

  std::uint64_t fingerprint() const { return fingerprint_.value(); }

  // The last events, oldest first; at most kRecentEvents.
  std::vector<EventRecord> recent() const;

 private:
  bool is_on_ = true;
  Fingerprint fingerprint_;
  std::uint64_t events_ = 0;
  EventRecord current_;
  // A ring buffer, indexed by the event's number modulo its size.
  std::vector<EventRecord> recent_ = std::vector<EventRecord>(kRecentEvents);
  EventSink* sink_ = nullptr;
};

}  // namespace holdfast::sim
