#pragma once

// The production implementation of the Tracer interface, through which the protocol code reports
// its events.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/time.h"
#include "protocol/env/tracer.h"

namespace holdfast::real {

// One recorded trace event.
struct TracedEvent {
  Instant at;
  EventKind kind{};
  std::vector<std::uint64_t> words;
  // The event's payload, cut off after TraceRing::kBytesKept bytes.
  std::string bytes;
};

// Keeps the most recent events in memory, to help diagnose a failure.  It also counts how often
// each coverage point (a marker on a rare code path; see Point) was reached.
class TraceRing final : public Tracer {
 public:
  // The maximum number of bytes kept for each event.
  static constexpr std::size_t kBytesKept = 128;

  // Keeps at most `events_max` events.  If `watch` is set, record() calls it for every event.
  explicit TraceRing(std::size_t events_max,
                     std::function<void(const TracedEvent&)> watch = nullptr);

  // Sets the timestamp for the events that are recorded from now on.
  void begin_step(Instant now) {
    now_ = now;
    run_kind_.reset();
  }

  // From now on, if one step emits events of the same kind for appends at consecutive positions,
  // only the first is recorded, and the others are counted.
  void shorten_runs() { left_out_.resize(kKindsMax); }

  bool extends_run(EventKind kind, std::uint64_t position) override;

  // Returns how many events of each kind were left out because of shorten_runs().
  const std::vector<std::uint64_t>& left_out() const { return left_out_; }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override;

  void reach(Point point) override;

  // Returns the kept events, the oldest first.
  std::vector<TracedEvent> events() const;

  std::uint64_t reached(Point point) const;

 private:
  static constexpr std::size_t kKindsMax = 256;

  std::optional<EventKind> run_kind_;
  std::uint64_t run_next_ = 0;
  std::vector<std::uint64_t> left_out_;
  Instant now_;
  std::size_t events_max_;
  std::function<void(const TracedEvent&)> watch_;
  // A ring buffer.  Once it is full, the oldest event is at the index `next_`.
  std::vector<TracedEvent> events_;
  std::size_t next_ = 0;
  std::vector<std::uint64_t> reached_;
};

}  // namespace holdfast::real
