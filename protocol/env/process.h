#pragma once

// The boundary between a node and its environment, which is either the simulator or a real machine.
// Ports is what the node may call, and Process is what the environment calls.

#include <string_view>

#include "protocol/env/clock.h"
#include "protocol/env/disk.h"
#include "protocol/env/network.h"
#include "protocol/env/non_voter_network.h"
#include "protocol/env/random.h"
#include "protocol/env/tracer.h"

namespace holdfast {

// The interfaces ("ports") through which a node reaches its environment.  They are its only sources
// of nondeterminism.  The ports outlive the Process.  After the node has crashed, they ignore the
// calls that its fibers make while they unwind.
struct Ports {
  Clock& clock;
  Network& network;
  Disk& disk;
  Random& random;
  Tracer& tracer;
  // Null if the environment has no connections to machines without a vote.
  NonVoterNetwork* lines = nullptr;
};

// One process lifetime of a node, from boot to crash or shutdown.
//
// Every call below, and every completion callback of a disk job (disk.h), is one *step*.  A step
// runs until all of the node's fibers wait.  The sends, disk jobs and alarm that it requests may
// take effect before the call returns (on Linux a disk job starts at once), but the node sees their
// results only in later steps.  Steps never nest.  A crash happens between steps, and may drop the
// last few sends or disk jobs that the preceding step requested.
class Process {
 public:
  // Unwinds all fibers that are still waiting.
  virtual ~Process() = default;

  // Runs the first step.
  virtual void start() = 0;
  virtual void on_frame(const Frame& frame) = 0;
  virtual void on_alarm() = 0;

  // Reports that the connection to the given node seems to have ended, which may mean that its
  // process has ended.  This is only a hint: it may be wrong, late or repeated, or may never come.
  virtual void on_disconnect(NodeId) {}

  // on_line() delivers a frame that arrived on a connection of the NonVoterNetwork.  on_line_end()
  // reports, with a human-readable reason, the end of such a connection that this process did not
  // close itself.
  virtual void on_line(ConnectionId, const Frame&) {}

  virtual void on_line_end(ConnectionId, std::string_view) {}
};

}  // namespace holdfast
