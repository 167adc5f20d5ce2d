#pragma once

// A world in one thread: machines, the links between them, virtual time, and whatever goes wrong.
//
// Nothing happens but events, taken from one queue in the order of their time: a frame arrives, an
// alarm rings, a disk job ends, a machine boots, a fault begins or ends, a scenario acts.  Each
// runs at most one step of one process; what the step asked for leaves when it returns.  A world is
// a function of its options, its faults, its cast and the actions a scenario adds: the same again
// gives the same fingerprint.  Time nobody uses costs nothing.
//
// Node ids are 1 to options.nodes.  Instants below are the world's; a node reads its own clock.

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

// Why a run function returned.
enum class RunEnd : std::uint8_t {
  kReached,  // the time, the condition or the number of events asked for
  kQuiet,    // nothing is left that could happen
  kBudget,   // the condition did not hold within the events allowed
  kStopped,  // somebody called stop()
};

class World final : private DiskHost, private FaultHost {
 public:
  using Action = std::function<void()>;

  // Nobody lives yet.  `cast` and `observer` must outlive the world.
  // Requires: validate(options) found nothing.
  World(const WorldOptions& options, NodeFactory& node_factory, Observer& observer);
  ~World() override;

  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // --- What will happen.

  // Each fault fires at its time, if that is still to come.  Requires: each is valid here.
  void schedule(std::span<const Fault> faults) { faults_.schedule(faults); }

  // Runs `action` between two steps.  Requires: `at` is not in the past.
  void at(Instant at, Action action);

  // Runs `action` as a step of the process on `node`, as an application living there would; later
  // if the node is paused then, not at all if it is down.
  void at(Instant at, NodeId node, Action action);

  // --- What happens now, between two steps.

  // Requires: the node is down.
  void boot(NodeId node);
  void boot_all();

  // Requires: the node is up.
  void crash(NodeId node, const CrashChoice& choice) override;

  // A step of the process on `node`.  Requires: it is up and not paused.
  void step(NodeId node, const Action& action);

  // --- For scripts that tell a story frame by frame; nothing else sets a courier.

  // How long a frame travels, or nothing: it stays where it is, and whoever kept a copy may
  // transmit() that later.
  using Courier = std::function<std::optional<Duration>(NodeId from, NodeId to, const Frame&)>;

  // From now on every frame is handed to `courier` as it is sent, instead of having its fate drawn.
  // Frames that arrive at the same instant arrive in the order they were sent.
  void set_courier(Courier courier) { courier_ = std::move(courier); }

  // A frame sets out now, unseen by the courier.
  void transmit(NodeId from, NodeId to, Frame frame, Duration travel);

  // --- From within a step or an observer.

  // The process on `node` ends when its step is over, the machine stays; it starts again after a
  // drawn while (options.restart_min to restart_max).
  void end_process(NodeId node) { ending_ = ending_ | NodeSet::of(node); }

  // The run function returns after this event.
  void stop() { stopped_ = true; }

  // --- Running.

  // Everything up to and including `until`; then it is `until`.
  RunEnd run_until(Instant until);

  // Until `done` holds after an event, for at most so many events.
  RunEnd run_until(const std::function<bool()>& done, std::uint64_t events_max);

  RunEnd run_events(std::uint64_t count);

  // The liveness phase: no fault begins or ends any more, for ever.  Among `core` links are whole
  // and swift, nodes boot or resume, clocks run true, disks work.  Everything else stays as it is:
  // down, cut, frozen, slow or paused.
  void heal(NodeSet core);

  // --- What one may know.

  Instant now() const { return context_.now; }

  const WorldOptions& options() const { return options_; }

  std::uint64_t fingerprint() const { return recorder_.fingerprint(); }

  // The network's and the nodes' figures are up to date.
  WorldCounters counters() const;

  std::uint64_t events() const { return recorder_.events(); }

  bool up(NodeId node) const { return node_of(node).up(); }

  bool paused(NodeId node) const { return machine_of(node).paused(); }

  // Neither cut nor frozen, in either direction.
  bool linked(NodeId a, NodeId b) const { return network_.open(a, b) && network_.open(b, a); }

  // What the node's clock shows.
  Instant local_time(NodeId node) const { return node_of(node).clock().read(now()); }

  SimDisk& disk(NodeId node) { return node_of(node).disk(); }

  // The last events, oldest first; at most kRecentEvents.
  std::vector<EventRecord> recent_events() const { return recorder_.recent(); }

  static constexpr std::size_t kRecentEvents = EventRecorder::kRecentEvents;

  // From now on `sink` (nobody, if null) sees every event.
  void set_event_sink(EventSink* sink) { recorder_.set_sink(sink); }

  // From now on fingerprint(), digests of disks and recent_events() stay as they are.  For
  // benchmarks only: sim/unaccounted_bench.h.  Requires: nobody set an event sink.
  void keep_no_account(const Unaccounted& key);

 private:
  // The implementation of DiskHost.
  void disk_wakeup(NodeId node, std::uint64_t ticket, Duration after) override;

  // The implementation of FaultHost, apart from crash().
  void wipe(NodeId node) override;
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
  void rekey();

  // Each of these handles an event.  It returns false if the event was obsolete or was parked;
  // such an event is neither counted nor recorded.
  bool happen(QueuedEvent& event);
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

  // The nodes that were given to heal(); empty before that call.
  std::optional<NodeSet> healed_;
  // The scheduled actions.  An event names its action by the index here; free indexes are reused.
  std::vector<Action> actions_;
  std::vector<std::size_t> free_actions_;
  std::uint64_t actions_added_ = 0;

  // The counters that the world keeps itself.  counters() adds those of its parts.
  WorldCounters counted_;
  Courier courier_;
  // The nodes whose processes end after the current step.
  NodeSet ending_;
  bool stepping_ = false;
  bool stopped_ = false;
};

}  // namespace holdfast::sim
