#pragma once

// Lets the model checker's command `explore` search the replicated log.  The entry point,
// explorable_log(), is declared in command.h.

#include <memory>

#include "scenarios/explore/exploration.h"
#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

// Fills in `model` for a cluster of log members that `node_factory` creates.  From `configuration`
// it takes the events that lead to the initial state, and the default limits on each kind of event.
// It also sets the names of the log's operations, and the assumptions that the report of a search
// lists.
void describe_log(const scenarios::Configuration& configuration,
                  const std::shared_ptr<const explore::NodeFactory>& node_factory,
                  ExploreModel& model);

}  // namespace holdfast::tools
