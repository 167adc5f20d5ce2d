#pragma once

// A cluster of members in a simulated world, with an application on each member.  The judges
// observe all members.
//
// The cluster creates the world's processes (as its sim::NodeFactory), and passes their trace
// events to the judges (as its sim::Observer).  The world knows nothing about the protocol, so the
// cluster also answers its questions: which member is the coordinator (the leader), which is
// catching up, and whether a disk may be erased.  Its parts do the work: ClusterDisks follows
// damage and older copies, MemberSetup configures each boot, and MemberProcess runs it.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/fiber/stack_pool.h"
#include "protocol/model/points.h"
#include "protocol/node.h"

#include "sim/node_factory.h"
#include "sim/observer.h"
#include "sim/world.h"
#include "storage/memory_store.h"

#include "properties/judge_set.h"
#include "properties/rules/resources.h"
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/cluster_clients.h"
#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/cluster_disks.h"
#include "scenarios/cluster/member_setup.h"
#include "scenarios/cluster/rollout.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/plan/operations.h"
#include "scenarios/plan/point_counts.h"

namespace holdfast::scenarios {

class RecoveryWatch;
class StateMachines;

// Optional participants of a run, besides the members that run the current code and their
// applications.  Either pointer may be null.
struct Visitors {
  // A user's state machines, which run on the members (state_machines.h).
  StateMachines* guests = nullptr;
  // Members that run an earlier release (rollout.h).
  Rollout* rollout = nullptr;
};

class Cluster final : private sim::NodeFactory, private sim::Observer {
 public:
  // Initialises the data directories, unless the options say that members do that themselves, and
  // boots all machines.  `watcher` may be null; otherwise it sees everything that the judges see.
  // `stacks`, `watcher` and the objects in `visitors` must outlive the cluster.  Requires:
  // validate() found no problem in `world_options` or `options`.
  Cluster(const sim::WorldOptions& world_options,
          const ClusterOptions& options,
          StackPool& stacks,
          sim::Observer* watcher = nullptr,
          Visitors visitors = {});
  ~Cluster() override;

  sim::World& world() { return world_; }

  properties::JudgeSet& judge_set() { return judge_set_; }

  const properties::JudgeSet& judge_set() const { return judge_set_; }

  RecoveryWatch& recovery() { return *recovery_; }

  const PointCounts& points() const { return points_; }

  // Returns the node on machine `id`, or null while that machine is down or runs an earlier
  // release.
  Node* node(NodeId id) { return machines_.node(id); }

  // Returns true if machine `id` is ready and coordinates, whichever release it runs.
  bool coordinates(NodeId id);

  // Returns the disk contents of machine `id`, in runs that use the in-memory store.
  const storage::MemoryImage& image(NodeId id) { return machines_.image(id); }

  // Returns how often machine `id` has booted.
  std::uint64_t life(NodeId id) { return machines_.life(id); }

  // Schedules each operation for its time.  An operation is skipped if its node is down then.
  void schedule(std::span<const Operation> operations);

  // Performs an operation now, unless its node is down.  Must not be called inside a step, that is,
  // while an event handler of a node runs.
  void perform(const Operation& operation);

  // Calls `action` with the application on `id`, as a step of that node.  Does nothing if the node
  // is down or paused.
  void with_application(NodeId id, const std::function<void(Application&)>& action);

  // Null in runs without clients.
  ClusterClients* clients() { return clients_ ? &*clients_ : nullptr; }

  // Null in runs without an earlier release.
  const Rollout* rollout() const { return rollout_; }

  // The number of machines that are members or may become members.  They have the lowest ids.
  int members() const { return static_cast<int>(machines_.members().size()); }

  // The members that may vote, because their data directories have the status VOTING.
  sim::NodeSet voting() const { return membership_.voting(); }

  using List = MembershipTracker::List;

  // The member lists that some member may still be using, newest first.  The result goes back as
  // far as the newest list that a quorum of that list's members has stored.
  std::vector<List> lists_in_use() const { return membership_.lists_in_use(); }

  // See MembershipTracker::has_quorums().
  bool has_quorums(sim::NodeSet healed) const { return membership_.has_quorums(healed); }

  // If the faults of this run have exceeded what the protocol promises to survive, returns the
  // reason.  Otherwise returns "".
  const std::string& beyond_promise() const { return excuse_.reason(); }

  // Damage, repairs, older copies, rescues and audits.
  ClusterDisks& disks() { return disks_; }

  // Returns a coordinator among `machines` that has yet to convert the member list to the current
  // format.
  std::optional<NodeId> coordinator_with_older_list(sim::NodeSet machines);

  const properties::DurableState& durable(NodeId id) { return machines_.durable(id); }

  std::uint64_t operations() { return notebook_.ids().last(); }

  // The slot at which the log began.
  Position first_slot() const { return notebook_.gaps().slot_of({options_.first_position}); }

 private:
  std::unique_ptr<Process> boot(NodeId id, const Ports& ports, Files& files) override;
  void power_failed(NodeId id) override;
  void check_state(NodeId id) override;
  void wiped(NodeId id) override;
  std::vector<NodeId> with_role(sim::Role role) override;
  bool may_wipe(NodeId id) override;
  bool may_damage(NodeId id, const sim::Fault& fault) override;
  std::optional<sim::DamageSite> site_of_damage(NodeId id, std::uint64_t key) override;
  void copied(NodeId id, std::uint64_t copy) override;
  bool may_put_back(NodeId id, std::uint64_t copy) override;
  void put_back(NodeId id, std::uint64_t copy) override;

  void on_event(const sim::TraceEvent& event) override;
  void on_point(NodeId id, Point point) override;
  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;
  void on_heal(Instant at, sim::NodeSet core) override;
  bool wants_frames() const override;
  void on_frame(const sim::FrameNote& note) override;

  ClusterContext context();
  void initialise(NodeId id);
  void start_clients();
  void on_disk_lost(NodeId id);
  void begin_stand_in(NodeId id);
  void step_stand_in(NodeId id);
  NodeId redirect(const Operation& operation);
  void perform_on_member(const Operation& operation);
  bool is_newcomer(NodeId id);
  void note_status(const sim::TraceEvent& event);
  void show_to_watcher(const sim::TraceEvent& event);
  void show_to_judges(const sim::TraceEvent& event);
  void tell_of_space(const sim::FaultNote& note);

  LinkWatch* link_watch() { return clients_ ? clients_->link_watch() : nullptr; }

  const ClusterOptions options_;
  const LoweredLimits limits_;
  StackPool& stacks_;
  sim::Observer* watcher_;
  StateMachines* state_machines_;
  Rollout* rollout_;
  Notebook notebook_;
  properties::JudgeSet judge_set_;
  properties::RecallRate recalls_;
  PointCounts points_{};
  Machines machines_;
  MembershipTracker membership_;
  FaultHistory faults_;
  Excuse excuse_;
  ClusterDisks disks_;
  MemberSetup setup_;
  const std::unique_ptr<RecoveryWatch> recovery_;
  // Present in runs with clients.
  std::optional<ClusterClients> clients_;
  // Declared last, so that it is destroyed first: that ends the processes, which still use the
  // fields above.
  sim::World world_;
};

}  // namespace holdfast::scenarios
