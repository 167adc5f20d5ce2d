#pragma once

// Everything that the model checker must know about a system in order to search it.

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "sim/explore/cluster_space.h"

namespace holdfast::explore {

// A Budget (sim/explore/bounds.h) says how many events of each kind may happen.  These are its
// fields that limit faults, among which the checker also counts alarms (timers that fire).
inline constexpr std::array kFaultBudgets{&Budget::alarms,
                                          &Budget::crashes,
                                          &Budget::wipes,
                                          &Budget::duplicates,
                                          &Budget::cuts,
                                          &Budget::disk_errors};

// The code under test, and the oracle, which checks correctness properties on the events that the
// code under test records.
struct Code {
  std::shared_ptr<const NodeFactory> node_factory;
  std::shared_ptr<const Oracle> oracle;
};

struct Model {
  Code code;
  // Creates a new instance of the code under test and its oracle, on which a counterexample is
  // replayed.  Set this if the node factory or the oracle keeps state from the search.  If it is
  // not set, `code` is used.
  std::function<Code()> code_for_replay;

  // The initial script, a function that applies a fixed series of events.  These events lead from
  // the state in which all nodes are down to the state in which the search begins.  The function
  // returns an error message, or an empty string on success.  If it is not set, the search begins
  // with all nodes down.
  std::function<std::string(ClusterSpace&)> script;
  // The events that the script needs.  They are allowed in addition to the budget in `bounds`.
  Budget script_budget;

  // The limits on the events after the script.
  Bounds bounds;
  ExecutionOptions terms{.disks = Disks::kEager, .identity = Identity::kState};
  Reductions reductions;
  // For a search that checks liveness: the progress that a run without further faults must make
  // from every state (sim/explore/fair_run.h).
  std::optional<Goal> goal;

  // Returns the limits on all events from the first boot on, including those of the script.
  Bounds whole_bounds() const;
};

}  // namespace holdfast::explore
