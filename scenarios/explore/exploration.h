#pragma once

// Runs the model checker on the replicated log.  This header defines the configurations that can be
// searched, the options of a search, and its result.  See docs/test/checker.md.

#include <memory>
#include <string>
#include <vector>

#include "sim/explore/driver/exploration.h"

#include "scenarios/explore/log_node_factory.h"

namespace holdfast::scenarios {

// A named setup for a search: the members, the initial state, and the budget, which limits how many
// operations and faults of each kind may happen.
struct Configuration {
  std::string name;
  std::string text;
  LogNodeFactoryOptions node_factory;
  // The setup commands, which lead from the state in which all members are down to the initial
  // state of the search.
  std::vector<explore::Command> script;
  // The budget of operations and faults for the search, not counting those of the script.
  explore::Bounds bounds;
  // What a search that checks liveness demands of each state.
  explore::Goal goal = goal_of_the_log();
};

// Returns the built-in configurations, sorted by name.
const std::vector<Configuration>& configurations();

using explore::Engine;

struct ExploreOptions {
  Engine engine = Engine::kMemo;
  // If walks.walks is greater than 0, random walks are taken instead of an exhaustive search.
  explore::WalkOptions walks;
  explore::Order order = explore::Order::kBreadthFirst;
  explore::ExecutionOptions terms{.disks = explore::Disks::kEager,
                                  .identity = explore::Identity::kState};
  explore::Reductions reductions;
  // If true, the changes that the members' stores make are recorded in Explored::stores.
  bool trace_stores = false;
  // If true, the search also checks liveness: from each state, a fair run must reach a state in
  // which an append is acknowledged (Configuration::goal).  Only Engine::kMemo, the engine that
  // caches the nodes' transitions, supports this check.
  bool liveness = false;
};

struct Explored : explore::Explored {
  StoreTrace stores;
};

// Returns the configuration without its script, so that the search starts with all members down.
// The script's operations and faults are added to the budget.
Configuration from_boot(Configuration configuration);

// Builds the model checker's model for the configuration, with members that `node_factory` creates.
// The members must record the trace events of protocol/model/events.h.
explore::Model model_of(const Configuration& configuration,
                        std::shared_ptr<const explore::NodeFactory> node_factory);

Explored explore_log(const Configuration& configuration,
                     const ExploreOptions& options,
                     const explore::Limits& limits);

// Like explore_log(), but with members that `node_factory` creates.  These members must record the
// trace events of protocol/model/events.h.  ExploreOptions::trace_stores is ignored.
Explored explore_node_factory(const explore::NodeFactory& node_factory,
                              const Configuration& configuration,
                              const ExploreOptions& options,
                              const explore::Limits& limits);

// Executes `events` in order, starting with all members down.  The configuration's budget applies,
// but its script is not run.  Explored::counterexample receives the events that were executed.
// Execution stops before the first event that is not possible, or after the first event that causes
// a violation, which Explored::confirmed then describes.
Explored play_events(const Configuration& configuration,
                     const ExploreOptions& options,
                     const std::vector<explore::SystemEvent>& events);

}  // namespace holdfast::scenarios
