#pragma once

// Lets the `explore` command search the replicated log.  The entry point, explorable_log(), is
// declared in command.h.

#include <memory>

#include "scenarios/explore/exploration.h"
#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

// Fills in a model whose nodes are members of the log: its code, script and default bounds, the
// names of the log's operations, and the assumptions.
void describe_log(const scenarios::Configuration& configuration,
                  const std::shared_ptr<const explore::NodeFactory>& node_factory,
                  ExploreModel& model);

}  // namespace holdfast::tools
