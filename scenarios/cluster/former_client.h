#pragma once

// A client of the cluster from whose backup the log was restored.

#include "scenarios/cluster/client_calls.h"

namespace holdfast::scenarios {

// Makes one call with a position or a key from the old cluster, and judges the result.  Requires:
// the log is restored.
void act_as_former_client(ClientCalls& calls);

}  // namespace holdfast::scenarios
