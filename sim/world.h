#pragma once

// A simulated world that runs in one thread: machines, the network links between them, virtual
// time, and faults.
//
// The world takes events from one queue in order of time: a frame (a message) arrives, an alarm (a
// timer) fires, a disk job ends, a machine boots, a fault begins or ends, or an action (a callback
// that the test scheduled) runs.  An event runs at most one step, which is one call into one
// process.  The frames and disk jobs that the step requests are sent and submitted when the step
// returns.  Time jumps from one event to the next, so idle time costs nothing.
//
// A run is deterministic.  The same options, faults, node factory and actions always give the same
// events, and so the same fingerprint, which is a hash of all events.
//
// Node ids run from 1 to options.nodes.  All instants here are in the world's time; each node has
// its own clock, which may differ.

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/network.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "sim/disk/sim_disk.h"
#include "sim/event_record.h"
#include "sim/event_recorder.h"
#include "sim/fault_injector.h"
#include "sim/network/sim_network.h"
#include "sim/node_factory.h"
#include "sim/observer.h"
#include "sim/plan/faults.h"
#include "sim/plan/options.h"
#include "sim/plan/topology.h"
#include "sim/sim_node.h"
#include "sim/world_counters.h"
#include "sim/world_machine.h"
#include "sim/world_queue.h"

namespace holdfast::sim {

class Unaccounted;

// The reason why one of World's run functions returned.
enum class RunEnd : std::uint8_t {
  kReached,  // the requested time, condition or number of events was reached
  kQuiet,    // the event queue is empty
  kBudget,   // the condition did not hold within the allowed number of events
  kStopped,  // World::stop() was called
};

class World final : private DiskHost, private FaultHost {
 public:
  using Action = std::function<void()>;

  // Creates a world in which all machines are down.  `node_factory` and `observer` must outlive the
  // world.  Requires: validate(options), in plan/options.h, found no problem.
  World(const WorldOptions& options, NodeFactory& node_factory, Observer& observer);
  ~World() override;

  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // --- Scheduling future events.

  // Makes each fault begin at its time.  A fault whose time has passed is ignored.  Requires: each
  // fault is valid for a world of this size.
  void schedule(std::span<const Fault> faults) { faults_.schedule(faults); }

  // Runs `action` at the time `at`, outside any step.  Requires: `at` is not in the past.
  void at(Instant at, Action action);

  // Runs `action` at the time `at` as a step of the process on `node`, like code of an application
  // in that process.  If the node is paused then, the action waits until it resumes.  If the node
  // is down, the action is dropped.
  void at(Instant at, NodeId node, Action action);

  // --- Acting immediately.  These functions must not be called inside a step.

  // Starts a new process on `node`.  Requires: the node is down.
  void boot(NodeId node);
  void boot_all();

  // Ends the process on `node`.  `choice` says whether the power fails too, and what happens to
  // unfinished disk writes.  Requires: the node is up.
  void crash(NodeId node, const CrashChoice& choice) override;

  // Erases the disk of `node`.  Requires: the node is down.
  void wipe(NodeId node) override;

  // Runs `action` as a step of the process on `node`.  Requires: the node is up and not paused.
  void step(NodeId node, const Action& action);

  // --- Controlling each frame by hand.  Only test scripts use this.

  // Decides the fate of a frame.  It returns the frame's travel time, or nothing if the world
  // should not deliver the frame.  A script that keeps a copy of the frame can transmit() it later.
  using Courier = std::function<std::optional<Duration>(NodeId from, NodeId to, const Frame&)>;

  // From now on, `courier` decides the fate of each frame that is sent, instead of the random
  // network model.  Frames that arrive at the same instant arrive in the order in which they were
  // sent.
  void set_courier(Courier courier) { courier_ = std::move(courier); }

  // Sends a frame now, to arrive after `travel`, without asking the courier.
  void transmit(NodeId from, NodeId to, Frame frame, Duration travel);

  // --- Functions that may be called inside a step or from an observer.

  // Makes the process on `node` exit when the current step is over.  The machine keeps its power,
  // and the process restarts after a random time between options.restart_min and
  // options.restart_max.
  void end_process(NodeId node) { ending_ = ending_ | NodeSet::of(node); }

  // Makes the active run function return after the current event.
  void stop() { stopped_ = true; }

  // --- Running.

  // Runs all events up to and including the time `until`, and then advances the time to `until`.
  RunEnd run_until(Instant until);

  // Runs events until `done` returns true, but at most `events_max` of them.
  RunEnd run_until(const std::function<bool()>& done, std::uint64_t events_max);

  RunEnd run_events(std::uint64_t count);

  // Starts the phase in which the cluster must make progress.  From now on no fault begins or ends.
  // The nodes in `core`, which should form a quorum, are repaired: the links between them have no
  // faults or extra delays, the nodes boot or resume, their clocks stop drifting, and their disks
  // work.  All other nodes and links keep their faults until a later call heals them.
  void heal(NodeSet core);

  // See SimNetwork::set_calm().
  void set_network_calm(bool is_calm) { network_.set_calm(is_calm); }

  // --- Inspecting the world.

  Instant now() const { return context_.now; }

  const WorldOptions& options() const { return options_; }

  std::uint64_t fingerprint() const { return recorder_.fingerprint(); }

  // Returns the counters so far, including those of the network and of all disks.
  WorldCounters counters() const;

  std::uint64_t events() const { return recorder_.events(); }

  bool up(NodeId node) const { return node_of(node).up(); }

  bool paused(NodeId node) const { return machine_of(node).paused(); }

  // True if the link between the two nodes is neither cut (dropping frames) nor frozen (holding
  // them back), in either direction.
  bool linked(NodeId a, NodeId b) const { return network_.open(a, b) && network_.open(b, a); }

  // The size of all frames that were sent on this directed link.
  std::uint64_t bytes_sent(NodeId from, NodeId to) const { return network_.bytes_sent(from, to); }

  std::uint64_t frames_in_flight() const { return network_.in_flight(); }

  // The time that the node's own clock shows now.
  Instant local_time(NodeId node) const { return node_of(node).clock().read(now()); }

  SimDisk& disk(NodeId node) { return node_of(node).disk(); }

  // The last events, oldest first; at most kRecentEvents.
  std::vector<EventRecord> recent_events() const { return recorder_.recent(); }

  static constexpr std::size_t kRecentEvents = EventRecorder::kRecentEvents;

  // From now on `sink` receives a record of every event.  Null removes the sink.
  void set_event_sink(EventSink* sink) { recorder_.set_sink(sink); }

  // Stops updating fingerprint(), recent_events() and each disk's hash of its changes
  // (SimDisk::digest()).  Only benchmarks use this, to measure what the recording costs
  // (sim/unaccounted_bench.h).  Requires: no event sink is set.
  void stop_recording(const Unaccounted& key);

 private:
  // The implementation of DiskHost.
  void disk_wakeup(NodeId node, std::uint64_t ticket, Duration after) override;

  // The implementation of FaultHost, apart from crash() and wipe().
  void plan_boot(NodeId node, Duration after) override;
  void begin_pause(NodeId node) override;
  void end_pause(NodeId node) override;
  void set_lag(NodeId node, Duration lag) override;
  void plan_disconnect(NodeId from, NodeId to, std::uint64_t key) override;

  SimNode& node_of(NodeId node) { return machine_of(node).node(); }

  const SimNode& node_of(NodeId node) const { return machine_of(node).node(); }

  WorldMachine& machine_of(NodeId node) { return machines_[index_of(node)]; }

  const WorldMachine& machine_of(NodeId node) const { return machines_[index_of(node)]; }

  bool exists(NodeId node) const { return node.value >= 1 && node.value <= machines_.size(); }

  RunEnd run_while(const std::function<bool()>& go_on);
  void run_one();
  void check_state(NodeId node);
  void rekey();

  // Each of these handles an event.  It returns false if the event was obsolete, or was postponed
  // because its node is paused; such an event is neither counted nor recorded.
  bool handle_event(QueuedEvent& event);
  bool deliver(QueuedEvent& event);
  bool ring(QueuedEvent& event);
  bool finish_job(QueuedEvent& event);
  bool depart(const QueuedEvent& event);
  bool boot_as_planned(const QueuedEvent& event);
  bool act(const QueuedEvent& event);
  bool act_on_node(QueuedEvent& event);
  bool disconnect(QueuedEvent& event);

  template <typename Call>
  void run_step(WorldMachine& machine, Call&& call);
  void finish_step(WorldMachine& machine);
  void record(const Requests& requests);
  void carry_out(WorldMachine& machine, Requests& requests);
  void send(NodeId from, Requests::Send& send);
  void note_frame(FrameMoment moment, NodeId from, NodeId to, const Frame& frame);
  Action take_action(std::size_t number);
  void note_life(LifeMoment moment, NodeId node);
  void end_processes();
  void heal_node(NodeId node);

  WorldOptions options_;
  NodeFactory& node_factory_;
  Observer& observer_;
  const bool wants_frames_;
  StepContext context_;
  SimNetwork network_;
  WorldQueue queue_;
  EventRecorder recorder_;
  // The stacks on which the disk jobs of all machines run.
  StackPool disk_stacks_;
  std::vector<WorldMachine> machines_;
  FaultInjector faults_;

  // The nodes that were last given to heal(); nullopt before the first call.
  std::optional<NodeSet> healed_;
  // The scheduled actions.  An event names its action by the index here; free indexes are reused.
  std::vector<Action> actions_;
  std::vector<std::size_t> free_actions_;
  std::uint64_t actions_added_ = 0;
  // The number of events at which the next check of a process's state is due.
  std::uint64_t next_check_ = 0;

  // The counters that the world keeps itself.  counters() adds those of its parts.
  WorldCounters counted_;
  Courier courier_;
  // The nodes whose processes end after the current step.
  NodeSet ending_;
  bool stepping_ = false;
  bool stopped_ = false;
};

}  // namespace holdfast::sim
