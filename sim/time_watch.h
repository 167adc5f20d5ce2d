#pragma once

// Tells a run that is merely long from one in which events go on while virtual time stands still.

#include <cstdint>
#include <string>

#include "sim/plan/text.h"
#include "sim/world.h"

namespace holdfast::sim {

class TimeWatch {
 public:
  // Samples the world's time and its count of events.  Call this at least once in every few ten
  // thousand events, so that standstill() has recent samples.
  void look(const World& world) {
    if (world.events() - newer_.events < kEvents) return;
    older_ = newer_;
    newer_ = {world.events(), world.now()};
  }

  // For a run that has reached its limit on events.  Describes its last events if they took at
  // most a microsecond each, and otherwise returns an empty string.
  std::string standstill() const {
    const std::uint64_t events = newer_.events - older_.events;
    const Duration taken = newer_.at - older_.at;
    if (events == 0 || taken > Duration::microseconds(static_cast<std::int64_t>(events))) return "";
    return "time stands still: the run has reached its limit on events, of which " +
           std::to_string(events) + " took " + format_duration(taken) +
           "; look for a loop that waits too briefly, or for messages that answer each other";
  }

 private:
  static constexpr std::uint64_t kEvents = 100'000;

  struct Mark {
    std::uint64_t events = 0;
    Instant at = {};
  };

  Mark older_;
  Mark newer_;
};

}  // namespace holdfast::sim
