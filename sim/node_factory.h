#pragma once

// The interface through which the simulator (World) creates the processes that it runs, and asks
// about them.  The simulator knows nothing of the protocol: only the implementation of this
// interface knows what a process consists of, which node is the coordinator (leader), and whether a
// disk may be lost.

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/node_id.h"
#include "protocol/env/process.h"

#include "sim/disk/disk_options.h"
#include "sim/plan/faults.h"
#include "sim/plan/role.h"

namespace holdfast::sim {

class NodeFactory {
 public:
  virtual ~NodeFactory() = default;

  // Creates the process for a new boot of `node`, without starting it.  `ports` (the node's clock,
  // network, disk, randomness and tracer) and `files` outlive the process, and are the same objects
  // for every boot.
  virtual std::unique_ptr<Process> boot(NodeId node, const Ports& ports, Files& files) = 0;

  // Checks the derived state of the process on `node` (protocol/env/amount.h).  The simulator calls
  // this between two events, and only while the node is up.
  virtual void check_state(NodeId /*node*/) {}

  // Reports that the machine lost power and its process was destroyed.  A store that does not use
  // `files` must now discard its unsynced data.  Called before the next boot().
  virtual void power_failed(NodeId node) = 0;

  // Reports that the disk of `node` was erased while no process was running on it.
  virtual void wiped(NodeId node) = 0;

  // Returns the nodes that currently have `role`, in the order of their ids.
  virtual std::vector<NodeId> with_role(Role role) = 0;

  // Returns true if the cluster can currently survive the loss of the node's disk.
  virtual bool may_wipe(NodeId node) = 0;

  // Returns true if the cluster promises to repair the damage that `fault` does to the node's
  // files.
  virtual bool may_damage(NodeId, const Fault& /*fault*/) { return false; }

  // Chooses the byte that such a fault damages.  The simulator damages it at once, or does nothing
  // if the result is nullopt.
  virtual std::optional<DamageSite> site_of_damage(NodeId, std::uint64_t /*key*/) {
    return std::nullopt;
  }

  // Reports that the simulator is copying the node's files.  `copy` identifies the copy.
  virtual void copied(NodeId, std::uint64_t /*copy*/) {}

  // Returns true if the cluster promises to survive the node's files being replaced by this copy.
  virtual bool may_put_back(NodeId, std::uint64_t /*copy*/) { return false; }

  // Reports that the node's files were replaced by this copy while no process was running on it.
  virtual void put_back(NodeId, std::uint64_t /*copy*/) {}
};

}  // namespace holdfast::sim
