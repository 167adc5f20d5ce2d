#pragma once

// The future events of a simulation, ordered by time.  Events at the same instant are ordered by a
// tie-break, which usually depends on the seed, so that different seeds try different orders.

#include <cstdint>
#include <utility>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"
#include "protocol/env/network.h"
#include "protocol/env/time.h"

#include "sim/event_queue.h"
#include "sim/event_record.h"
#include "sim/network/sim_network.h"
#include "sim/plan/keyed_random.h"
#include "sim/plan/options.h"

namespace holdfast::sim {

// An event that has not happened yet.
struct QueuedEvent {
  // For a delivery: the frame (message) that is delivered.
  Frame frame;
  // Identifies the event among those of its kind: the number of an alarm, a disk job, a fault and
  // so on.
  std::uint64_t word = 0;
  // The boot count of `node` when the event was queued, which identifies the process that the event
  // belongs to.
  std::uint32_t life = 0;
  WorldEventKind kind = WorldEventKind::kAction;
  // The node at which the event happens, and the sender of a delivery or a disconnect.
  std::uint8_t node = 0;
  std::uint8_t from = 0;
  // True if the network may have changed the bytes of `frame`.
  bool damaged = false;
};

class WorldQueue {
 public:
  // The queue reads the simulation's current seed and time through these references.
  WorldQueue(const WorldOptions& options, const Instant& now) : options_(options), now_(now) {}

  Instant now() const { return now_; }

  bool empty() const { return events_.empty(); }

  // These two require that the queue is not empty.
  Instant next_time() { return Instant::at(events_.next_time_ns()); }

  QueuedEvent pop() { return events_.pop(); }

  // Adds an event with the given tie-break.  Requires: `at` is not in the past.
  void push(Instant at, std::uint64_t tie_break, QueuedEvent event) {
    HOLDFAST_REQUIRE(at >= now_, at, now_);
    events_.push(at.ns(), static_cast<std::uint32_t>(tie_break), std::move(event));
  }

  // Adds an event whose tie-break is derived from the seed, its kind, its node and `number`.
  void push_numbered(Instant at, std::uint64_t number, QueuedEvent event) {
    const std::uint64_t entity = static_cast<std::uint64_t>(event.kind) << 8 | event.node;
    push(at, mix(options_.seed ^ entity << 40, number), std::move(event));
  }

  // Adds a delivery event for each frame that a link held back while it was frozen by a fault.
  void push_released(std::vector<SimNetwork::Released> released) {
    for (SimNetwork::Released& each : released) {
      // Whether a held frame was damaged is not recorded, so it is marked as possibly damaged.
      push(each.at,
           each.tie_break,
           {.frame = std::move(each.frame),
            .kind = WorldEventKind::kDelivery,
            .node = each.to.value,
            .from = each.from.value,
            .damaged = true});
    }
  }

 private:
  const WorldOptions& options_;
  const Instant& now_;
  EventQueue<QueuedEvent> events_;
};

}  // namespace holdfast::sim
