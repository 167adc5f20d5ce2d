#pragma once

// Lets an operator allow the first start of a new log (docs/internals/protocol.md, 9.3) on a daemon
// that is already running.  `holdfast init --running` creates a file, called the permit, in the
// data directory.  The daemon deletes the permit, and then runs as with cluster.initialise = "auto"
// until its process ends.
//
// An automatic first start has one hazard: if all members lose their directories, they look like a
// new cluster, and begin an empty log.  Permits avoid that.  A founder needs a permit to leave the
// status EMPTY for a first start, and no founder votes before all have left EMPTY.  A permit lasts
// for one process, which has one directory.  So after such a loss, no log begins until an operator
// has run the command again on every founder.  While any founder still has the log, a permit does
// nothing, because the member either hears of that log or gets no answer from that founder.
//
// `holdfast install --found` creates a lasting permit, the file kMayFound, which outlives restarts
// until the member votes or recovers.  The same argument holds, because it is lost with the
// directory.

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
  const std::string lasting_file_;
  const Node& node_;
  Loop& loop_;
  bool needs_restart_ = false;
  Timer timer_;
};

}  // namespace holdfast::real
