#pragma once

// Strategies by which a random walk through the state space picks its next event.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

namespace holdfast::explore {

// The available strategies.
enum class Choice : std::uint8_t {
  // Every possible event is equally likely.
  kUniform,
  // Each walk gives random priorities to the threads (see Move), runs the one with the highest
  // priority, and lowers a few priorities at random steps.  This follows Burckhardt et al., "A
  // Randomized Scheduler with Probabilistic Guarantees of Finding Bugs", ASPLOS 2010.  With n
  // threads, a walk of k steps finds a bug that needs d events in a certain order with a
  // probability of at least 1 / (n k^(d-1)).  Faults are injected at random steps.  In half of the
  // walks each event counts as a separate thread, because the messages on one network link may be
  // reordered.
  kPriorities,
};

// One event that can happen next.
struct Move {
  // The source of the event, such as a network link.  Events of one thread happen in order.
  std::uint32_t thread = 0;
  // Identifies the event among all events of the walk.
  std::uint32_t event = 0;
  // True if the event is a fault, which the priority strategy delays until a random step.
  bool fault = false;
};

// Picks the events of one walk.
class Chooser {
 public:
  virtual ~Chooser() = default;

  // Returns an index into `moves`.  `step` counts from 1.  Requires: `moves` is not empty.
  virtual std::size_t choose(std::uint64_t step, std::span<const Move> moves) = 0;
};

struct WalkOptions {
  std::uint64_t walks = 0;
  // With the same seed, the n-th walk is always the same.
  std::uint64_t seed = 1;
  Choice choice = Choice::kUniform;
  // For Choice::kPriorities: the number d of events that must happen in a certain order to trigger
  // the bugs that the walks look for.  It must be at least 1.
  std::uint32_t bug_depth = 3;
};

// `key` seeds the walk.  `longest` is the length of the longest earlier walk, or 0 for the first.
std::unique_ptr<Chooser> make_chooser(const WalkOptions& options,
                                      std::uint64_t key,
                                      std::uint64_t longest);

// Returns a pseudo-random number in [0, bound) that depends only on the arguments.
std::size_t draw_below(std::uint64_t key, std::uint64_t step, std::size_t bound);

}  // namespace holdfast::explore
