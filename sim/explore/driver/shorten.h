#pragma once

// Shortens a counterexample of the model checker by removing the events that the violation does not
// need.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/system.h"

namespace holdfast::explore {

// One event of a counterexample and its effects, as executed by the reference engine
// (explore::System), which runs all nodes without caching their states.
struct PlayedEvent {
  SystemEvent event;
  // For a delivery: the frame (message) that was delivered.
  std::string frame;
  Node to = 0;
  // The event's report to the oracle, which checks the properties.
  Observed observed;

  struct Post {
    Node from = 0;
    Node to = 0;
    std::string frame;
  };

  // The frames that this event sent, and the frames that it removed from the network without
  // delivering them.  A frame that the checker discards as soon as it is sent, because it can have
  // no effect, is in neither list.
  std::vector<Post> sent;
  std::vector<Post> gone;
};

std::vector<SystemEvent> events_of(const std::vector<PlayedEvent>& all);

// Applies the event to `system` and returns its effects.  Returns nullopt if the event is not
// possible in the current state.
std::optional<PlayedEvent> play_event(System& system, const SystemEvent& event);

struct Shortened {
  std::vector<PlayedEvent> events;
  // The violation that the reference engine reports after `events`.
  std::string violation;
  // The number of event sequences that were tried while shortening.
  std::uint64_t tried = 0;
};

// Removes events for as long as the remaining ones violate the same property (the text before the
// first ':' of the violation).  It tries to remove faults first, then ever shorter sequences of
// events, down to single events.  Events that a removal makes impossible are dropped too.  Frames
// are matched by their contents, because removing events changes the numbers by which a SystemEvent
// identifies a frame.  The first `kept` events are never removed.
//
// `begin` is called to create a new system for every attempt.  Requires: `events` lead to a
// violation in such a system.
Shortened shorten(const std::function<System()>& begin,
                  const std::vector<PlayedEvent>& events,
                  std::size_t kept);

}  // namespace holdfast::explore
