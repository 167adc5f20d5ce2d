#pragma once

// Records until when injected faults have affected each machine, so that a run can be excused only
// by a fault at the right machine and the right time.

#include <optional>
#include <vector>

#include "sim/observer.h"

namespace holdfast::scenarios {

class FaultHistory {
 public:
  explicit FaultHistory(int machines) : machines_(static_cast<std::size_t>(machines)) {}

  void on_fault(const sim::FaultNote& note);
  void on_life(const sim::LifeNote& note);
  void on_heal(Instant at, sim::NodeSet healed);

  // Records a fault that the world does not know of.  The id 0 means all machines.
  void add(NodeId machine, Instant until);

  // True if a fault of its links, clock, disk or speed has affected the machine in the last `span`
  // before `now`.
  bool had_fault(NodeId machine, Instant now, Duration span) const;

  // Like had_fault(), and also true if the machine was down in that time.
  bool had_fault_or_crash(NodeId machine, Instant now, Duration span) const;

 private:
  struct Machine {
    std::optional<Instant> fault_until;
    std::optional<Instant> down_until;
  };

  std::vector<Machine> machines_;
};

}  // namespace holdfast::scenarios
