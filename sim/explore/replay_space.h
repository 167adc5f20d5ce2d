#pragma once

// A state space that represents each state as the list of events that leads to it.  Every step of
// the search replays all nodes from their first boot.  This is slow, but simple enough to serve as
// a reference for the faster ClusterSpace (cluster_space.h).
//
// After an event, some messages in flight may be unable ever to have an effect, and are removed.
// The list stores these messages with the event, so that a replay need not determine them again.

#include <utility>
#include <vector>

#include "sim/explore/state_space.h"
#include "sim/explore/system.h"

namespace holdfast::explore {

class ReplaySpace : public StateSpace {
 public:
  // `node_factory` and `oracle` (the property checker) must outlive this object.
  ReplaySpace(const NodeFactory& node_factory,
              const Oracle& oracle,
              const Bounds& bounds,
              ExecutionOptions terms,
              Reductions reductions)
      : node_factory_(node_factory),
        oracle_(oracle),
        bounds_(bounds),
        terms_(terms),
        reductions_(reductions) {}

  // Makes the search begin in the state that the events in `start` lead to.
  void begin_after(const std::vector<SystemEvent>& start) { start_ = path_of(start); }

  // Returns the events that lead to `state`, without those in `start`.
  static std::vector<SystemEvent> events_of(Words state);

  void initial(Transitions& out) override;
  void successors(Words state, Transitions& out) override;
  Fingerprint fingerprint(Words state) override;
  std::string violation(Words state) override;

 private:
  std::vector<std::uint32_t> path_of(const std::vector<SystemEvent>& events) const;
  System play(Words state) const;
  // Returns the system in `state`.  States that successors() has just produced need no replay.
  const System& system(Words state);

  const NodeFactory& node_factory_;
  const Oracle& oracle_;
  Bounds bounds_;
  ExecutionOptions terms_;
  Reductions reductions_;
  std::vector<std::uint32_t> start_;
  std::vector<std::pair<std::vector<std::uint32_t>, System>> recent_;
};

}  // namespace holdfast::explore
