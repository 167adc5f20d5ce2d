#pragma once

// The interface that the model checker explores: states, and the transitions between them.  A
// search knows nothing else about the system.

#include <cstdint>
#include <string>

#include "sim/explore/fingerprint.h"
#include "sim/explore/transitions.h"

namespace holdfast::explore {

class StateSpace {
 public:
  virtual ~StateSpace() = default;

  // Adds the initial states to `out`.  The event names given with them are ignored.
  virtual void initial(Transitions& out) = 0;

  // Adds all transitions from `state` to `out`, always in the same order.
  virtual void successors(Words state, Transitions& out) = 0;

  // States with equal fingerprints (hashes) are explored only once.  A space with symmetries gives
  // all equivalent states the same fingerprint; the search continues from the first one that it
  // finds.
  virtual Fingerprint fingerprint(Words state) { return fingerprint_of(state); }

  // Describes the violation in a state, or returns an empty string.  Called once for each state.
  virtual std::string violation(Words) { return {}; }

  // The source of an event, for random walks that give some sources priority over others.
  struct Mover {
    // Identifies the source.  Events of one source happen in order: the one that successors() lists
    // first is next.
    std::uint32_t thread = 0;
    // True if the event is a fault rather than a normal action.
    bool fault = false;
  };

  virtual Mover mover_of(EventName) const { return {}; }

  // These describe a state and an event for a human reader.
  virtual std::string text_of(Words state) const;
  virtual std::string text_of(Words from, EventName event) const;
};

}  // namespace holdfast::explore
