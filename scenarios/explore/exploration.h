#pragma once

// Configurations of the log that the checker goes through, and what came of one.

#include <memory>
#include <string>
#include <vector>

#include "sim/explore/driver/exploration.h"

#include "scenarios/explore/log_node_factory.h"

namespace holdfast::scenarios {

// Where an exploration begins, and with whom.
struct Configuration {
  std::string name;
  std::string text;
  LogNodeFactoryOptions node_factory;
  // Leads from all members being down to the state in which the search begins.
  std::vector<explore::Command> script;
  // What may happen from there on.
  explore::Bounds bounds;
};

// In the order of their names.
const std::vector<Configuration>& configurations();

using explore::Engine;

struct ExploreOptions {
  Engine engine = Engine::kMemo;
  // Random walks instead of a search, where there are any.
  explore::WalkOptions walks;
  explore::Order order = explore::Order::kBreadthFirst;
  explore::Terms terms{.disks = explore::Disks::kEager, .identity = explore::Identity::kState};
  explore::Reductions reductions;
  // Whether it is kept what the stores were asked for.
  bool trace_stores = false;
  // Whether each state is asked if a fair run from it reaches the goal of the log.  Of the engine
  // with a memory.
  bool liveness = false;
};

struct Explored : explore::Explored {
  StoreTrace stores;
};

// The same, with all members down: what the script would do is for the search to find.
Configuration from_boot(Configuration configuration);

// The configuration as a model with these members, which record the events of the log.
explore::Model model_of(const Configuration& configuration,
                        std::shared_ptr<const explore::NodeFactory> node_factory);

Explored explore_log(const Configuration& configuration,
                     const ExploreOptions& options,
                     const explore::Limits& limits);

// The same with other members, who record the events of the log.  Does not trace stores.
Explored explore_node_factory(const explore::NodeFactory& node_factory,
                              const Configuration& configuration,
                              const ExploreOptions& options,
                              const explore::Limits& limits);

// What all members do, from their boots on, when this happens to them within the configuration's
// bounds, its script aside.  The counterexample ends before the first event that is not possible
// there, or with the first that is wrong; `confirmed` says what is.
Explored play_events(const Configuration& configuration,
                     const ExploreOptions& options,
                     const std::vector<explore::SystemEvent>& events);

}  // namespace holdfast::scenarios
