#pragma once

// For the judge `progress`: whether the healed listeners can get the log while other machines are
// still broken.

#include "scenarios/cluster/cluster.h"

namespace holdfast::scenarios {

// Returns true if some `healed` machines could feed a listener, but each of them feeds `feeds_max`
// listeners already, which an injected fault cuts off from the listener `waiting`.
bool are_places_taken(Cluster& cluster, const sim::NodeSet& healed, NodeId waiting);

}  // namespace holdfast::scenarios
