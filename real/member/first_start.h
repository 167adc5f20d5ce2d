#pragma once

// Lets an operator allow the first start (docs/internals/protocol.md, 9.3) at a daemon that already
// runs.  `holdfast init --running` creates a file in the data directory; the daemon deletes it, and
// runs as with cluster.initialise = "auto" until its process ends.
//
// The first start has one hazard: it takes the loss of all directories for a new cluster.  Here a
// founder leaves EMPTY that way only with a permit, and none votes before all have left EMPTY.  A
// permit lasts for one process, which has one directory.  So after such a loss no log begins until
// an operator has run the command again at every founder.  While a founder has the log, a permit
// does nothing, because the member hears of that log or misses an answer.

#include <string>

#include "protocol/link/loop.h"

#include "real/config/config.h"

namespace holdfast {
class Node;
}

namespace holdfast::real {

// Returns the path of the permit.  Requires: config.self is set.
std::string first_start_file(const Config& config);

// Looks for the permit until the member votes or recovers.
class FirstStartWatch {
 public:
  // Deletes a permit that was meant for an earlier process.  Requires: this process has locked the
  // directory; `node` and `loop` outlive the watch.
  FirstStartWatch(const Config& config, const Node& node, Loop& loop);

  // Returns true if a permit has come, and the node has to start again with AutoInitialise::kOn.
  bool needs_restart() const { return needs_restart_; }

 private:
  void look();

  const std::string file_;
  const Node& node_;
  Loop& loop_;
  bool needs_restart_ = false;
  Timer timer_;
};

}  // namespace holdfast::real
