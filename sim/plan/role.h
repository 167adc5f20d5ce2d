#pragma once

#include <cstdint>

namespace holdfast::sim {

// A role that a fault can target instead of a specific node.  When the fault fires, the simulator
// asks NodeFactory::with_role() (sim/node_factory.h) which nodes have the role.
enum class Role : std::uint8_t {
  kCoordinator,
  kCatchingUp,
  kVoting,
  kRecovering,  // The node is running but is not yet allowed to vote on log entries.
};

}  // namespace holdfast::sim
