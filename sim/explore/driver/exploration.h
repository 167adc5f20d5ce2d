#pragma once

// Searches a model, and turns a violation into a schedule that newly booted nodes confirm.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/driver/model.h"
#include "sim/explore/driver/shorten.h"
#include "sim/explore/search.h"
#include "sim/explore/system.h"
#include "sim/explore/walk.h"

namespace holdfast::explore {

enum class Engine : std::uint8_t {
  kMemo,    // runs the code once for each local state and event, and remembers the result
  kReplay,  // the reference: runs all nodes from their boots on, for every transition
};

// An event as an engine names it.  The memo engine knows a frame only by its receiver and its
// bytes; in that case `frame` is set, and `event.frame` is not.
struct FoundEvent {
  SystemEvent event;
  Node to = 0;
  std::optional<std::string> frame = {};
};

// What the checker is doing, for a signal handler that has to report a crash or a hang.
struct Activity {
  // Whether the code under test may be running.  It is false during the search's own bookkeeping.
  volatile bool is_in_code = false;
  // A timer counts the seconds here, and the checker resets them whenever the code is called.
  volatile int seconds_in_code = 0;
  // The events that have completed, from the first boot on.  Null if they are not known.
  std::function<std::vector<FoundEvent>()> events;
  // Says which node ran last, and for which event.  Null if that is not known.
  std::function<std::string()> last_step;
};

struct SearchOptions {
  Engine engine = Engine::kMemo;
  // If this asks for any walks, they are taken instead of a search.
  WalkOptions walks;
  Order order = Order::kBreadthFirst;
  // Whether to check that a fair run from each state reaches the model's goal.  Memo engine only.
  bool liveness = false;
  // Kept up to date, unless it is null.
  Activity* activity = nullptr;
};

struct Explored {
  Result result;
  // Why the script cannot be played, in which case nothing was searched.  Usually empty.
  std::string unreachable;
  // Set if walks were taken.  A violation that they met is in `result`.
  std::optional<Walked> walked;

  // The counters of the memo engine.
  ClusterSpace::LocalsMet locals;
  std::uint64_t messages = 0;
  std::uint64_t first_runs = 0;
  std::uint64_t steps_run = 0;
  std::uint64_t audits = 0;
  std::uint64_t fair_runs = 0;
  std::uint64_t fair_steps = 0;

  // What was allowed to happen, the script included.
  Bounds bounds;

  // The events that lead to the violation, from the first boot on, and how many of them the script
  // has made.
  std::vector<PlayedEvent> counterexample;
  std::size_t script_events = 0;
  // How many events followed the script before the schedule was shortened.  It is 0 after a
  // breadth-first search, whose schedules need no shortening.
  std::size_t found_events = 0;
  // What the oracle says when the reference engine plays the counterexample.
  std::string confirmed;

  // The violation is that a node went on in two ways from one state.  No oracle sees that.
  bool not_deterministic = false;
  // The violation is that a fair run does not reach the goal.  No oracle sees that either.
  bool is_stuck = false;

  // Whether the reference engine confirms what the search has found.
  bool agreed() const {
    return not_deterministic || confirmed == (is_stuck ? "" : result.violation.text);
  }
};

Explored explore_model(const Model& model, const SearchOptions& options, const Limits& limits);

// Newly booted nodes of a model, on which events are played one by one.  The script is not played.
class SchedulePlayer {
 public:
  explicit SchedulePlayer(const Model& model);

  // Returns false, and changes nothing, if the event is not possible.
  bool play(const FoundEvent& found);

  const System& system() const { return system_; }

  const std::vector<PlayedEvent>& events() const { return events_; }

 private:
  Code code_;
  System system_;
  std::vector<PlayedEvent> events_;
};

// Plays the events until one is not possible or leads to a violation.  The result has those that
// happened as its counterexample, and the violation, if there is one, in `confirmed`.
Explored play_schedule(const Model& model,
                       const std::vector<SystemEvent>& events,
                       Activity* activity = nullptr);

}  // namespace holdfast::explore
