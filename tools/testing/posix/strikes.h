#pragma once

// Aims crashes at places in a program: just before or after a sync or a rename, and just after a
// message.  Those moments are too short for a crash at a random time to hit them often.
//
// The operation `strike` of a plan arms a crash of its node.  Its `arg` selects the kind of crash
// and a share of all places, and the crash happens when the node next reaches one of them.  A place
// belongs to a share by the hash of its name, and consecutive seeds take the shares in turn.  So
// seeds visit new places without knowing each other's runs, and a rare place is not crowded out.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/plan/run_plan.h"
#include "tools/testing/posix/kernel/channel.h"
#include "tools/testing/posix/program.h"

namespace holdfast::posix {

// Adds strikes to the plans of half of the seeds.
void add_strikes(scenarios::RunPlan& plan, const testing::Program& program);

class Strikes {
 public:
  struct Hit {
    // Such as "before the sync of /data/log".
    std::string place;
    // Their times are not set yet.
    std::vector<sim::Fault> crashes;
  };

  // `program` must outlive this object.
  Strikes(const testing::Program& program, const sim::WorldOptions& world)
      : program_(program),
        world_(world) {}

  void arm(const scenarios::Operation& strike) { nodes_[strike.node].armed.push_back(strike.arg); }

  void on_boot(NodeId id);

  // Returns the crash that must happen before this output of the node takes effect.
  std::optional<Hit> before(NodeId id, const Message& output);

  // Notes that a request which takes time is complete.
  void on_done(NodeId id, const Message& request);

 private:
  struct Node {
    // The `arg` of each strike that waits for its place.
    std::vector<std::uint32_t> armed;
    // The place that the node has just passed.  A crash there comes before the node's next effect.
    std::string passed;
    // The node's last effect, such as "a write".
    const char* last = "its start";
    std::uint64_t count = 0;
  };

  std::optional<Hit> reach(NodeId id, const std::string& place);
  std::vector<sim::Fault> crashes_of(NodeId id, std::uint32_t arg) const;

  const testing::Program& program_;
  const sim::WorldOptions world_;
  std::map<NodeId, Node> nodes_;
};

}  // namespace holdfast::posix
