#pragma once

// The interface through which the test suite in port_conformance.h runs its test processes in a
// *world*.  A world is one implementation, simulated or real, of the interfaces through which nodes
// use the clock, network, disk and so on.  These interfaces are called ports.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "protocol/env/node_id.h"
#include "protocol/env/process.h"

namespace holdfast::conformance {

// One world, used for one test.  Call boot() once, then settle() any number of times.
//
// The world must inject no faults: no frame is lost, duplicated or corrupted, no disk fails, and no
// node crashes or pauses.  Delays of any length are allowed.  All calls into the nodes run on the
// thread that calls settle(), and inside that call.  Disk jobs may run on other threads.
class PortsHarness {
 public:
  using Boot = std::function<std::unique_ptr<Process>(NodeId, const Ports&)>;

  virtual ~PortsHarness() = default;

  // Creates the nodes 1 to `count`, each with the process that `boot` returns for it.
  // Process::start() is called either during this call or during the next settle().
  virtual void boot(std::uint8_t count, const Boot& boot) = 0;

  // Runs the world until it is idle: no frame is in flight, no disk job is queued or running, and
  // no alarm is set.
  virtual void settle() = 0;

  // Returns the path of a directory that exists on the disk of `node`.
  virtual std::string directory(NodeId node) = 0;

  // Keeps the disk's queue for bulk work (Lane::kBulk in protocol/env/disk.h) busy, and is called
  // from a job in that queue.  In a world that runs jobs in real time, the call must take a few
  // milliseconds.  In a world that simulates the duration of jobs, it may return at once.
  virtual void linger() = 0;

  // Returns true if this kind of world is deterministic: two worlds that are set up alike and run
  // the same processes behave identically.
  virtual bool repeatable() const = 0;
};

}  // namespace holdfast::conformance
