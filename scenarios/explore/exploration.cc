#include "scenarios/explore/exploration.h"

#include <utility>

#include "scenarios/explore/log_oracle.h"

namespace holdfast::scenarios {
namespace {

// Adds the operations and faults of the script to `budget`.
explore::Budget with_script(const Configuration& configuration, explore::Budget budget) {
  for (const explore::Command& command : configuration.script) {
    if (command.what == explore::Command::What::kPerform) ++budget.operations[command.operation];
    if (command.what == explore::Command::What::kCrash) ++budget.crashes;
    if (command.what == explore::Command::What::kWipe) ++budget.wipes;
    if (command.what == explore::Command::What::kRing) ++budget.alarms;
  }
  return budget;
}

// The model does not own the node factory, which must outlive it.
explore::Model model_with(const explore::NodeFactory& node_factory,
                          const Configuration& configuration,
                          const ExploreOptions& options) {
  explore::Model model = model_of(configuration, {std::shared_ptr<void>(), &node_factory});
  model.terms = options.terms;
  model.reductions = options.reductions;
  return model;
}

}  // namespace

Configuration from_boot(Configuration configuration) {
  configuration.bounds.budget = with_script(configuration, configuration.bounds.budget);
  configuration.script.clear();
  return configuration;
}

explore::Model model_of(const Configuration& configuration,
                        std::shared_ptr<const explore::NodeFactory> node_factory) {
  const LogNodeFactoryOptions& log = configuration.node_factory;
  return {
      .code = {std::move(node_factory), std::make_shared<LogOracle>(log.members, log.newcomers)},
      .script = [script = configuration.script](
                    explore::ClusterSpace& space) { return space.start_after(script); },
      .script_budget = with_script(configuration, {}),
      .bounds = configuration.bounds,
      .goal = configuration.goal};
}

Explored explore_log(const Configuration& configuration,
                     const ExploreOptions& options,
                     const explore::Limits& limits) {
  StoreTrace stores;
  LogNodeFactoryOptions node_factory_options = configuration.node_factory;
  if (options.trace_stores) node_factory_options.stores = &stores;
  Explored explored =
      explore_node_factory(LogNodeFactory(node_factory_options), configuration, options, limits);
  explored.stores = std::move(stores);
  return explored;
}

Explored explore_node_factory(const explore::NodeFactory& node_factory,
                              const Configuration& configuration,
                              const ExploreOptions& options,
                              const explore::Limits& limits) {
  const explore::SearchOptions search{.engine = options.engine,
                                      .walks = options.walks,
                                      .order = options.order,
                                      .liveness = options.liveness};
  return {explore_model(model_with(node_factory, configuration, options), search, limits), {}};
}

Explored play_events(const Configuration& configuration,
                     const ExploreOptions& options,
                     const std::vector<explore::SystemEvent>& events) {
  const LogNodeFactory node_factory(configuration.node_factory);
  explore::Model model = model_with(node_factory, configuration, options);
  model.script_budget = {};
  return {play_schedule(model, events), {}};
}

}  // namespace holdfast::scenarios
