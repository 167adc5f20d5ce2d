#pragma once

// Runs the model checker's search on a Model (model.h), which describes the code under test and the
// limits on events.  If the search finds a violation, the events that lead to it are replayed on
// newly booted nodes to confirm it.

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
  kMemo,    // the fast engine: runs a node's code once per state and event, and caches the result
  kReplay,  // the slow reference engine: replays all nodes from their boots for every transition
};

// An event as the search engine reports it.  Engine::kMemo identifies a delivered frame (message)
// only by its receiver and its bytes; in that case `to` and `frame` are set, and `event.frame` is
// not.
struct FoundEvent {
  SystemEvent event;
  Node to = 0;
  std::optional<std::string> frame = {};
};

// Records what the model checker is doing, so that a signal handler can report a crash or a hang.
struct Activity {
  // True while the code under test may be running, and false during the search's own bookkeeping.
  volatile bool is_in_code = false;
  // For detecting hangs.  A timer increments this counter every second, and the model checker
  // resets it each time it calls the code under test.
  volatile int seconds_in_code = 0;
  // Returns the events that have completed since the first boot.  Null if they are not known.
  std::function<std::vector<FoundEvent>()> events;
  // Says which node ran last, and for which event.  Null if that is not known.
  std::function<std::string()> last_step;
};

struct SearchOptions {
  Engine engine = Engine::kMemo;
  // If `walks.walks` is not 0, that many random walks are taken instead of an exhaustive search.
  WalkOptions walks;
  Order order = Order::kBreadthFirst;
  // If true, the search checks that a run without further faults makes the required progress
  // (Model::goal) from each state (sim/explore/fair_run.h).  Needs Engine::kMemo.
  bool liveness = false;
  // If not null, the search keeps this object up to date.
  Activity* activity = nullptr;
};

struct Explored {
  Result result;
  // Empty unless the model's initial script could not be executed.  That script leads to the state
  // in which the search begins, so nothing was searched.  The text gives the reason.
  std::string unreachable;
  // The statistics of the random walks, if walks were taken.  A violation that a walk found is
  // stored in `result`.
  std::optional<Walked> walked;

  // The statistics of Engine::kMemo.
  ClusterSpace::LocalsMet locals;
  std::uint64_t messages = 0;
  std::uint64_t first_runs = 0;
  std::uint64_t steps_run = 0;
  std::uint64_t audits = 0;
  std::uint64_t fair_runs = 0;
  std::uint64_t fair_steps = 0;

  // The limits on events that applied, including the events of the initial script.
  Bounds bounds;

  // The events that lead to the violation, starting at the first boot, and how many of these events
  // belong to the initial script.
  std::vector<PlayedEvent> counterexample;
  std::size_t script_events = 0;
  // The number of events after the script before the counterexample was shortened.  It is 0 after a
  // breadth-first search, whose counterexamples need no shortening.
  std::size_t found_events = 0;
  // The violation that the oracle (the property checker) reported when the reference engine
  // replayed the counterexample.
  std::string confirmed;

  // True if the violation is that a node behaved differently in two runs from the same state.  The
  // oracle cannot report this kind of violation.
  bool not_deterministic = false;
  // True if the violation is that a run without further faults does not make the required progress
  // (SearchOptions::liveness).  The oracle cannot report this kind either.
  bool is_stuck = false;

  // True if the reference engine confirms the violation that the search found.
  bool agreed() const {
    return not_deterministic || confirmed == (is_stuck ? "" : result.violation.text);
  }
};

Explored explore_model(const Model& model, const SearchOptions& options, const Limits& limits);

// Creates new nodes for a model, and applies events to them one at a time.  The model's initial
// script is not executed.
class SchedulePlayer {
 public:
  explicit SchedulePlayer(const Model& model);

  // Applies one event.  Returns false, and changes nothing, if the event is not possible.
  bool play(const FoundEvent& found);

  const System& system() const { return system_; }

  const std::vector<PlayedEvent>& events() const { return events_; }

 private:
  Code code_;
  System system_;
  std::vector<PlayedEvent> events_;
};

// Applies the events until one is not possible or leads to a violation.  In the result,
// `counterexample` holds the events that were applied, and `confirmed` holds the violation if there
// was one.
Explored play_schedule(const Model& model,
                       const std::vector<SystemEvent>& events,
                       Activity* activity = nullptr);

// Tries the fair run (fair_run.h) from the state after the events of `played`, which is a result of
// play_schedule() without a violation.  If that state is stuck, records this in `played`.
void check_liveness(const Model& model, Explored& played);

}  // namespace holdfast::explore
