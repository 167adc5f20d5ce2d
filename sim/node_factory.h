#pragma once

// Who plays in a world.  The world moves processes about and breaks things; what a process is made
// of, who coordinates and what a lost disk costs is known to the cast only.

#include <cstdint>
#include <memory>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/node_id.h"
#include "protocol/env/process.h"

#include "sim/plan/role.h"

namespace holdfast::sim {

class NodeFactory {
 public:
  virtual ~NodeFactory() = default;

  // A new life of `node`: its process, not yet started.  `ports` and `files` outlive it, and are
  // the same in every life.
  virtual std::unique_ptr<Process> boot(NodeId node, const Ports& ports, Files& files) = 0;

  // The machine lost power and its process is gone: what a store outside `files` had not synced is
  // lost.  Comes before the next boot().
  virtual void power_failed(NodeId node) = 0;

  // The disk of `node` was emptied, while no process ran.
  virtual void wiped(NodeId node) = 0;

  // Nodes that play `role` now, in the order of their ids.
  virtual std::vector<NodeId> with_role(Role role) = 0;

  // Whether the cluster can still do without what `node` has on its disk.
  virtual bool may_wipe(NodeId node) = 0;

  // The files of `node` are copied now, under a number of the world's.
  virtual void copied(NodeId, std::uint64_t /*copy*/) {}

  // Whether the cluster promises to survive that this copy takes the place of the node's files.
  virtual bool may_put_back(NodeId, std::uint64_t /*copy*/) { return false; }

  // It has, while no process ran.
  virtual void put_back(NodeId, std::uint64_t /*copy*/) {}
};

}  // namespace holdfast::sim
