#pragma once

// Runs the model checker on the replicated log.  This header defines the configurations that can be
// searched, the options of a search, and its result.  See docs/test/checker.md.

#include <memory>
#include <string>
#include <vector>

#include "sim/explore/driver/exploration.h"

#include "scenarios/explore/log_node_factory.h"

namespace holdfast::scenarios {

// A named setup for a search: the members, the initial state, and the budget of events.
struct Configuration {
  std::string name;
  std::string text;
  LogNodeFactoryOptions node_factory;
  // The commands that lead from the state in which all members are down to the initial state of the
  // search.
  std::vector<explore::Command> script;
  // The budget of operations and faults for the search, not counting those of the script.
  explore::Bounds bounds;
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
  // If true, checks for each state that a fair run from that state reaches goal_of_the_log().
  // Engine::kMemo only.
  bool liveness = false;
};

struct Explored : explore::Explored {
  StoreTrace stores;
};

// Returns the configuration without its script, so that the search starts with all members down.
// The script's operations and faults are added to the budget.
Configuration from_boot(Configuration configuration);

// Builds the model checker's model for the configuration, with the given members.  The members must
// record the log's usual trace events.
explore::Model model_of(const Configuration& configuration,
                        std::shared_ptr<const explore::NodeFactory> node_factory);

Explored explore_log(const Configuration& configuration,
                     const ExploreOptions& options,
                     const explore::Limits& limits);

// Like explore_log(), but with members that `node_factory` creates.  These members must record the
// log's usual trace events.  ExploreOptions::trace_stores is ignored.
Explored explore_node_factory(const explore::NodeFactory& node_factory,
                              const Configuration& configuration,
                              const ExploreOptions& options,
                              const explore::Limits& limits);

// Plays `events` on members that start from their first boots, within the configuration's budget
// and without its script.  Explored::counterexample receives the events that were played.  Playing
// stops before the first event that is not possible, or after the first event that causes a
// violation, which Explored::confirmed then describes.
Explored play_events(const Configuration& configuration,
                     const ExploreOptions& options,
                     const std::vector<explore::SystemEvent>& events);

}  // namespace holdfast::scenarios
