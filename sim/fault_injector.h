#pragma once

// Injects the faults that are listed for a run into the simulated world (world.h).  For each fault
// it picks the target, checks that the limits on simultaneous faults (fault_budget.h) allow the
// fault, applies it to the network, the machine or the disk, and undoes it when it ends.

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "sim/disk/sim_disk.h"
#include "sim/event_recorder.h"
#include "sim/fault_budget.h"
#include "sim/network/sim_network.h"
#include "sim/node_factory.h"
#include "sim/observer.h"
#include "sim/plan/faults.h"
#include "sim/plan/options.h"
#include "sim/world_counters.h"
#include "sim/world_machine.h"
#include "sim/world_queue.h"

namespace holdfast::sim {

// The interface through which the injector asks the world to carry out some effects of faults.
// These are the effects that the world reports to its Observer (observer.h), and those that involve
// more than one machine.
class FaultHost {
 public:
  virtual ~FaultHost() = default;

  // Ends the process on `node`.  Requires: the node is up.
  virtual void crash(NodeId node, const CrashChoice& choice) = 0;

  // Erases the disk of `node`.  Requires: the node is down.
  virtual void wipe(NodeId node) = 0;

  // Boots `node` after this time.
  virtual void plan_boot(NodeId node, Duration after) = 0;

  // Pauses may overlap; the process continues when the last one ends.
  virtual void begin_pause(NodeId node) = 0;
  virtual void end_pause(NodeId node) = 0;

  // Sets the longest time by which the frames (outgoing messages) and disk jobs of `node` are
  // delayed.
  virtual void set_lag(NodeId node, Duration lag) = 0;

  // With some probability, tells `to` after a short delay that its connection from `from` has
  // ended.  The random number `key` decides whether and when.
  virtual void plan_disconnect(NodeId from, NodeId to, std::uint64_t key) = 0;
};

class FaultInjector {
 public:
  // The parts of the world that the injector uses.  All must outlive it.
  struct Wiring {
    const WorldOptions& options;
    WorldQueue& queue;
    EventRecorder& recorder;
    SimNetwork& network;
    std::vector<WorldMachine>& machines;
    NodeFactory& node_factory;
    Observer& observer;
    FaultHost& host;
  };

  explicit FaultInjector(const Wiring& wiring);

  // Queues an event for the start of each fault whose time is not in the past.
  // Requires: each fault is valid in a world of this size.
  void schedule(std::span<const Fault> faults);

  // These two handle the queued events at which a fault begins and ends.  After stop(), they do
  // nothing and return false.
  bool begin_fault(const QueuedEvent& event);
  bool end_fault(const QueuedEvent& event);

  // The world calls this after each step (one call into the process) in which `node` requested
  // sends or disk jobs, before these requests are carried out.  If a crash is due in this step, the
  // function drops a random suffix of `requests` and returns true.  The world must then carry out
  // the remaining requests and call finish_crash().
  bool interrupts_step(NodeId node, Requests& requests);
  void finish_crash(NodeId node);

  // The world reports each boot and each end of a process, whatever the cause.
  void on_boot(NodeId node) { budget_.came_up(node); }

  void on_crash(NodeId node);

  // From now on no fault begins or ends.
  void stop();

  // Copies the counts of injected and skipped faults into `counters`.
  void copy_counts_to(WorldCounters& counters) const;

 private:
  // A planned fault was passed to schedule().  A derived fault is created by the injector as one
  // part of a planned fault, and is neither counted nor reported by itself.
  enum class FaultOrigin : std::uint8_t { kPlanned, kDerived };

  struct ScheduledFault {
    Fault fault;
    FaultOrigin origin = FaultOrigin::kPlanned;
    // The remaining fields are set when the fault begins: the node and the links that it affects,
    // that node's boot count, and the copy of the node's disk that a kStaleCopy fault later
    // restores.
    NodeId node;
    LinkSet links;
    std::uint32_t life = 0;
    std::unique_ptr<FileSystemImage> image;
  };

  // The faults that are active on one machine.
  struct ActiveFaults {
    // A pending crash, which happens after the node has run `armed_steps` more steps that send a
    // frame or submit a disk job.  Null if no crash is pending.
    const ScheduledFault* armed = nullptr;
    std::int64_t armed_steps = 0;
    // The sum of the error rates of the active faults, for each disk operation.
    std::array<std::int64_t, kDiskOperationCount> disk_errors_ppm{};
    // How many faults of each kind are active.
    std::int64_t disks_full = 0;
    std::int64_t disk_stalls = 0;
    std::int64_t disk_slows = 0;
  };

  Instant now() const { return queue_.now(); }

  WorldMachine& machine_of(NodeId node) { return machines_[index_of(node)]; }

  ActiveFaults& active_on(NodeId node) { return active_[index_of(node)]; }

  bool exists(NodeId node) const { return node.value >= 1 && node.value <= machines_.size(); }

  void schedule_one(const Fault& fault, FaultOrigin origin);
  NodeId resolve(const Fault& fault);
  bool applies_to(const Fault& fault, NodeId node);
  bool affordable(const Fault& fault, NodeId node);
  bool dispensable(const Fault& fault, NodeId node);
  LinkSet links_of(const Fault& fault, NodeId node) const;
  void begin(std::size_t number);
  void begin_on_links(const ScheduledFault& scheduled);
  void end_on_links(const ScheduledFault& scheduled);
  void begin_on_node(ScheduledFault& scheduled);
  void end_on_node(ScheduledFault& scheduled);
  void damage(const ScheduledFault& scheduled);
  void begin_on_disk(const ScheduledFault& scheduled);
  void end_on_disk(const ScheduledFault& scheduled);
  bool may_put_back(const ScheduledFault& scheduled);
  void restore_stale_copy(const ScheduledFault& scheduled);
  void change_disk_errors(const ScheduledFault& scheduled, std::int64_t more_ppm);
  void begin_swizzle(const Fault& fault);
  void begin_crash(const ScheduledFault& scheduled);
  void crash(const ScheduledFault& scheduled);
  void note_fault(FaultMoment moment, const ScheduledFault& scheduled);

  const WorldOptions& options_;
  WorldQueue& queue_;
  EventRecorder& recorder_;
  SimNetwork& network_;
  std::vector<WorldMachine>& machines_;
  NodeFactory& node_factory_;
  Observer& observer_;
  FaultHost& host_;

  FaultBudget budget_;
  std::vector<std::unique_ptr<ScheduledFault>> faults_;
  std::vector<ActiveFaults> active_;
  bool is_stopped_ = false;
  FaultTable injected_{};
  FaultTable skipped_by_budget_{};
  FaultTable skipped_for_target_{};
};

}  // namespace holdfast::sim
