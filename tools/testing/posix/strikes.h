#pragma once

// Aims crashes at places in a program: just before or after a sync or a rename, and just after a
// message that leaves while changes are not durable.  Those moments are too short for a crash at a
// random time to hit them often.
//
// The operation `strike` of a plan arms a crash of its node.  The last digit of its `arg` is a
// number N, and the crash happens at the Nth different place that the node reaches from then on.  A
// place counts once however often it is reached, so frequent places do not crowd out rare ones.
// The tens select a loss of power (0), a kill (1), or a loss of power on all nodes (2).
//
// From 100 on, only the places after renames count.  To replace one file safely a program passes
// four places, so the end of a second replacement would otherwise be out of reach.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/disk/disk_options.h"

#include "scenarios/plan/run_plan.h"
#include "tools/testing/posix/kernel/channel.h"
#include "tools/testing/posix/program.h"

namespace holdfast::posix {

// Adds strikes to the plans of three seeds in four.  In one of them, only renames count.
void add_strikes(scenarios::RunPlan& plan, const testing::Program& program);

class Strikes {
 public:
  struct Hit {
    // Such as "before the sync of /data/log".
    std::string place;
    bool hits_all_nodes = false;
    sim::CrashChoice crash = {};
    Duration down_time = {};
  };

  // `program` must outlive this object.
  Strikes(const testing::Program& program, std::uint64_t seed) : program_(program), seed_(seed) {}

  void arm(const scenarios::Operation& strike) {
    nodes_[strike.node].armed.push_back({strike.arg});
  }

  void on_boot(NodeId id);

  // Returns the crash that must happen before this output of the node takes effect.
  std::optional<Hit> before(NodeId id, const Message& output);

  // Notes that a request which takes time is complete.
  void on_done(NodeId id, const Message& request);

 private:
  struct Armed {
    std::uint32_t arg = 0;
    std::set<std::string> places = {};
  };

  struct Node {
    std::vector<Armed> armed;
    // The place that the node has just passed.  A crash there comes before the node's next effect.
    std::string passed = {};
    // True if that place is a message.  Further segments of it may still leave.
    bool is_sending = false;
    // The files, by number, that have changed since their last sync.  0 stands for a rename.
    std::set<std::int64_t> unsynced = {};
  };

  std::optional<Hit> reach(Node& node, const std::string& place) const;
  std::optional<Hit> hit_of(std::uint32_t arg, const std::string& place) const;

  const testing::Program& program_;
  const std::uint64_t seed_;
  std::map<NodeId, Node> nodes_;
};

}  // namespace holdfast::posix
