#pragma once

// What the parts of a simulated cluster share.

#include <cstdint>
#include <string>
#include <utility>

#include "protocol/env/check.h"

#include "sim/world.h"

#include "properties/judge_set.h"
#include "scenarios/cluster/machines/fault_history.h"
#include "scenarios/cluster/machines/machines.h"
#include "scenarios/cluster/machines/membership_tracker.h"
#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

// Says whether the faults of a run have exceeded what the protocol promises to survive.  An excuse
// is never taken back, and the judges see no event after it.
class Excuse {
 public:
  void give(std::string reason) {
    HOLDFAST_REQUIRE(!reason.empty(), reason);
    reason_ = std::move(reason);
  }

  bool is_given() const { return !reason_.empty(); }

  // Returns the latest reason, or "".
  const std::string& reason() const { return reason_; }

 private:
  std::string reason_;
};

// The cluster owns all of these.  It constructs the world after its parts, so that the world's
// processes end before the parts do.  The constructor of a part must therefore not use `world`.
struct ClusterContext {
  const ClusterOptions& options;
  sim::World& world;
  properties::JudgeSet& judges;
  Machines& machines;
  const MembershipTracker& membership;
  const FaultHistory& faults;
  Excuse& excuse;

  std::uint64_t seed() const { return world.options().seed; }

  // True if the run's profile injects only faults that the protocol promises to survive.
  bool has_default_profile() const { return world.options().profile == sim::Profile::kDefault; }

  // True if a member with the current code is up on the machine, and is not paused.
  bool can_step(NodeId id) const {
    return machines.node(id) != nullptr && world.up(id) && !world.paused(id);
  }

  // True if a second machine with an empty disk takes the place of member 1 during the run.
  bool has_stand_in() const { return options.stand_in_at != Duration(); }
};

// Returns the event in the form that the judges take.  The result refers to the words of `event`.
inline properties::Event judged_event(const sim::TraceEvent& event) {
  return {.seq = event.sequence,
          .time_ns = event.at.ns(),
          .node = event.node,
          .kind = event.kind,
          .words = {event.words.begin(), event.words.end()},
          .bytes = event.bytes};
}

}  // namespace holdfast::scenarios
