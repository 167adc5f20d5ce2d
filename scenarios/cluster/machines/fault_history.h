#pragma once

// Records until when injected faults have affected each machine, so that a run can be excused only
// by a fault at the right machine and the right time.

#include <optional>
#include <vector>

#include "sim/observer.h"
#include "sim/plan/options.h"

namespace holdfast::scenarios {

class FaultHistory {
 public:
  explicit FaultHistory(const sim::WorldOptions& world)
      : machines_(static_cast<std::size_t>(world.nodes)),
        disk_job_(world.disk.commit.base + world.disk.commit.spread) {}

  void on_fault(const sim::FaultNote& note);
  void on_life(const sim::LifeNote& note);
  void on_heal(Instant at, sim::NodeSet healed);

  // Records a fault that the world does not know of.  It degrades the machine.  The id 0 means all
  // machines.
  void add(NodeId machine, Instant until);

  // Returns the machines that a fault makes slow or unreliable now, without cutting them off.
  sim::NodeSet degraded(Instant now) const;

  // Returns the machines whose disks are full or stalled now.
  sim::NodeSet with_stuck_disk(Instant now) const;

  sim::NodeSet healed() const { return healed_; }

  // True if a fault of its links, clock, disk or speed has affected the machine in the last `span`
  // before `now`.
  bool had_fault(NodeId machine, Instant now, Duration span) const;

  // Like had_fault(), and also true if the machine was down in that time.
  bool had_fault_or_crash(NodeId machine, Instant now, Duration span) const;

 private:
  struct Machine {
    std::optional<Instant> fault_until;
    std::optional<Instant> down_until;
    Instant degraded_until;
    Instant stuck_until;
    // Healing does not end the faults of add(), and frames that are already delayed stay so.
    Instant unhealable_until;
    Duration longest_delay;
  };

  // Clogs that overlap on a link act as one, with the earliest start and the highest share.
  struct Clogs {
    Instant since;
    Instant until;
    std::int64_t percent = 0;
  };

  template <typename Change>
  void update(NodeId machine, Change change);
  Duration note_delay(const sim::Fault& fault, Instant now);

  Clogs clogs_;
  std::vector<Machine> machines_;
  const Duration disk_job_;
  sim::NodeSet healed_;
};

}  // namespace holdfast::scenarios
