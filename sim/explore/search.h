#pragma once

// Exhaustive search of a state space, which visits each state once.
//
// Breadth-first search reaches each state by a shortest path, so its counterexamples are as short
// as possible.  Depth-first search reaches deep states early, and keeps the full states of only one
// path at a time.  If they run to the end, both visit the same states and transitions.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/explore/state_space.h"
#include "sim/explore/transitions.h"
#include "sim/explore/visited.h"

namespace holdfast::explore {

enum class Order : std::uint8_t { kBreadthFirst, kDepthFirst };

// The remaining work of a depth-first search: transitions from states on the current path that have
// not been taken yet and may lead to new states.
struct Unfinished {
  std::uint64_t states = 0;  // The number of states on the path that have such transitions.
  std::uint64_t ways = 0;
  std::uint64_t depth = 0;  // The depth of the shallowest of these states, counted from 1.
};

struct Progress {
  std::uint64_t states = 0;       // The number of distinct states found.
  std::uint64_t expanded = 0;     // The number of states whose successors were computed.
  std::uint64_t transitions = 0;  // The number of transitions out of those states.
  // The number of states on the path to the deepest state.  In a breadth-first search this is a
  // shortest path.
  std::uint64_t depth = 0;
  std::uint64_t bytes = 0;          // The memory used by the visited set and the frontier.
  std::uint64_t visited_bytes = 0;  // The memory used by the visited set alone.
  // Breadth-first only: the number of states found at each distance from an initial state.
  std::vector<std::uint64_t> levels;
  // Depth-first only: the work left for the states on the current path.  Those states are already
  // counted in `expanded`.
  Unfinished unfinished;
};

// Exposes the current position of a search, so that the position can be reported if the code under
// test hangs or crashes.
struct SearchPosition {
  // Returns the events that lead to the state being expanded.  Empty while no search is running.
  std::function<std::vector<EventName>()> events;
};

// The completed work of a depth-first search that was stopped.  A state is "closed" once the search
// has finished with all its successors; the states on the current path are not closed.
struct Closed {
  std::uint64_t states = 0;
  std::uint64_t transitions = 0;
  std::uint64_t terminals = 0;
  Fingerprint terminals_sum;
  std::uint64_t depth = 0;
};

// Lets a new search resume a stopped one.  It revisits the states on the path, and skips the closed
// ones.
struct Resumption {
  Closed closed;
  // Yields each closed state once, in any order, and returns false when none is left.
  std::function<bool(Fingerprint&)> next;
};

// Calls its argument with each closed state.
using ForEachClosed = std::function<void(const std::function<void(const Fingerprint&)>&)>;

struct Limits {
  // Called after every 4,096 expanded states.  Returning false stops the search.
  std::function<bool(const Progress&)> go_on;
  std::uint64_t states = Visited::kNone - 1;
  // If not null, this is kept up to date while the search runs.
  SearchPosition* whereabouts = nullptr;
  // Depth-first only: the stopped search to resume, or null.
  const Resumption* resumption = nullptr;
  // Depth-first only: called with the completed work when `go_on` has stopped the search.
  std::function<void(const Closed&, const ForEachClosed&)> keep;
};

struct Violation {
  std::string text;
  std::vector<EventName> events;
  // The states on the path, one more than `events`.  The first is an initial state, and the last
  // violates the property.
  std::vector<std::vector<std::uint32_t>> states;
};

enum class Ending : std::uint8_t { kExhausted, kViolation, kStopped, kStatesLimit };

struct Result {
  Ending ending = Ending::kExhausted;
  Progress progress;
  std::uint64_t beginnings = 0;  // The number of states that StateSpace::initial() produced.
  std::uint64_t terminals = 0;   // The number of states without successors.
  // The sums of the fingerprints (hashes) of all states found, and of the terminal states.  They do
  // not depend on the search order.
  Fingerprint states_sum;
  Fingerprint terminals_sum;
  Violation violation;  // Set if `ending` is kViolation.
};

// Searches the space.  Stops at the first violation.
Result search(StateSpace& space, Order order, const Limits& limits);

}  // namespace holdfast::explore
