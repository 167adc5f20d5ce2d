#pragma once

// Schedules that lead to a violation, with what can be left out left out.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/system.h"

namespace holdfast::explore {

// One event of a counterexample, in the words of the reference.
struct Happened {
  SystemEvent event;
  // Deliveries.
  std::string frame;
  Node to = 0;
  // What it recorded.
  Observed observed;

  struct Post {
    Node from = 0;
    Node to = 0;
    std::string frame;
  };

  // What it put on its way, and what it took away without delivering it; frames that can do nothing
  // are left out, where they are taken away at once.
  std::vector<Post> sent;
  std::vector<Post> gone;
};

std::vector<SystemEvent> events_of(const std::vector<Happened>& all);

// Lets the event happen.  None: it is not possible.
std::optional<Happened> happen(System& system, const SystemEvent& event);

struct Shortened {
  std::vector<Happened> events;
  // What the reference says at their end.
  std::string violation;
  // Schedules that were played.
  std::uint64_t tried = 0;
};

// Leaves out runs of events, faults first, then single ones, until none can be left out: the rest
// breaks the same property (what stands before the first ':' of a violation).  What is no longer
// possible without them goes as well.  Frames are known by what they say, since a sender that did
// less numbers its steps anew.  The first `kept` events stay.
//
// Requires: the events lead to a violation in `begin()`, which is asked for every try.
Shortened shorten(const std::function<System()>& begin,
                  const std::vector<Happened>& events,
                  std::size_t kept);

}  // namespace holdfast::explore
