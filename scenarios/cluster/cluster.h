#pragma once

// A cluster of members in a simulated world, with an application on each member.  The judges
// observe all members.
//
// The cluster creates the world's processes (as its sim::NodeFactory), and passes their trace
// events to the judges (as its sim::Observer).  The world knows nothing about the protocol, so the
// cluster also answers its questions: which member is the coordinator (the leader), which is
// catching up, and whether a disk may be erased.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/fiber/stack_pool.h"
#include "protocol/model/points.h"
#include "protocol/model/replica_store.h"
#include "protocol/node.h"

#include "sim/node_factory.h"
#include "sim/observer.h"
#include "sim/world.h"
#include "storage/memory_store.h"

#include "properties/judge_set.h"
#include "scenarios/backups/backup.h"
#include "scenarios/backups/damaged_disk.h"
#include "scenarios/backups/rescuer.h"
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/cluster_clients.h"
#include "scenarios/cluster/copies/older_copies.h"
#include "scenarios/cluster/durable_state.h"
#include "scenarios/cluster/membership_tracker.h"
#include "scenarios/cluster/recall_rate.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/plan/operations.h"
#include "scenarios/plan/point_counts.h"

namespace holdfast::scenarios {

class StateMachines;
class Rollout;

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

  sim::World& world() { return *world_; }

  properties::JudgeSet& judge_set() { return judge_set_; }

  const properties::JudgeSet& judge_set() const { return judge_set_; }

  const PointCounts& points() const { return points_; }

  // Returns the node on machine `id`, or null while that machine is down or runs an earlier
  // release.
  Node* node(NodeId id);

  // Returns true if machine `id` is ready and coordinates, whichever release it runs.
  bool coordinates(NodeId id);

  // Returns the disk contents of machine `id`, in runs that use the in-memory store.
  const storage::MemoryImage& image(NodeId id) { return machine(id).image; }

  // Returns how often machine `id` has booted.
  std::uint64_t life(NodeId id) { return machine(id).life; }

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
  int members() const { return nodes_; }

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
  const std::string& beyond_promise() const { return beyond_promise_; }

  // Merges copies of the disks of `machines`, as if all other disks were lost (rescuer.h).  Leaves
  // out disks that a fault beyond the promises may have damaged or replaced.  Must not be called
  // inside a step.
  RescueCheck rescue(sim::NodeSet machines);

  // Call when lost disks have left a member list without a quorum, which can happen after a change
  // of the members.  Checks that a rescue of the remaining disks finds every chosen entry.
  void demand_complete_rescue();

  // Flips a bit at `site` on the machine's disk.  Requires: ClusterOptions::repairs is set.
  void flip_bit(NodeId id, const sim::DamageSite& site);

  // Returns the machines that may find damage, or are repairing it.
  sim::NodeSet damaged();

  // These two tell what the world has done to a machine's disk, whatever its member reports.
  bool was_damaged(NodeId id);
  bool has_lost_data(NodeId id);

  // with_unfound_damage() returns a machine whose scrub has yet to find its damage.  in_repair()
  // returns one that has rebuilt its store, and has yet to fetch its lost entries or to recover.
  std::optional<NodeId> with_unfound_damage();
  std::optional<NodeId> in_repair();

  // Returns true if damage has destroyed a position that no member has learned, and that no quorum
  // can decide again.
  bool has_lost_for_good();

  // Returns a coordinator among `machines` that has yet to convert the member list to the current
  // format.
  std::optional<NodeId> coordinator_with_older_list(sim::NodeSet machines);

  const DurableState& durable(NodeId id) { return machine(id).durable; }

  // Has the judge `stored` check a copy of the machine's directory.
  void audit(NodeId id);

  std::uint64_t operations() { return notebook_.ids().last(); }

  // The slot at which the log began.
  Position first_slot() const { return notebook_.gaps().slot_of({options_.first_position}); }

 private:
  class Member;

  // The state of one machine that outlasts the restarts of its process.
  struct Machine {
    Member* member = nullptr;
    // The server through which this machine's member serves clients; null in runs without clients.
    SimServer* server = nullptr;
    storage::MemoryImage image;
    DurableState durable;
    // Present in runs whose members repair damage.
    std::optional<DamagedDisk> damage;
    RecallRate recalls;
    // Whether the store was rebuilt when it was last opened, and what was wrong with that repair.
    // Both are kept until check_rebuild() passes them on to the judges.
    bool is_rebuilt = false;
    std::string wrong_repair;
    bool catching_up = false;
    std::uint64_t life = 0;
    std::uint16_t disks_lost = 0;
    // True once its disk was replaced by an older copy.
    bool had_copy = false;
    Instant booted_at;
    std::uint64_t frames_harmed_at_boot = 0;
    std::uint64_t disk_errors_at_boot = 0;
    // Earlier boots may have used the ballots up to this round.
    std::uint64_t rounds_at_boot = 0;
  };

  std::unique_ptr<Process> boot(NodeId id, const Ports& ports, Files& files) override;
  void power_failed(NodeId id) override;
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

  ClusterOptions settings_of(NodeId id);
  NodeOptions options_of(NodeId id);
  std::shared_ptr<ReplicaStore> make_store(NodeId id, Files& files);
  void initialise(NodeId id);
  std::unique_ptr<Process> boot_earlier(NodeId id, const Ports& ports, Files& files);
  void roll(const Operation& operation);
  void finish_upgrade(NodeId id, std::uint32_t format);
  void complete_roll(sim::NodeSet healed);
  void judge_rescue(const Operation& operation);
  void lose_disk(NodeId id);
  void after_damage(NodeId id, std::uint64_t key);
  void judge_salvage(NodeId id);
  bool rebuilds(NodeId id);
  bool on_store_opened(NodeId id, bool has_rebuilt);
  void check_rebuild(NodeId id);
  void note_refused_repair(std::string_view reason);

  bool is_damaged(NodeId id) { return machine(id).damage && machine(id).damage->is_damaged(); }

  // Returns the members that are up and have opened their directories.  With `linked_to`, returns
  // only the other members that this node can reach now.
  std::vector<OlderCopies::Other> open_members(std::optional<NodeId> linked_to = std::nullopt);
  void on_ready(NodeId id);
  void watch_copies(const sim::TraceEvent& event);
  // Returns how many frames the network has lost, damaged or delayed by chance.
  std::uint64_t frames_harmed() const;
  void on_witness_missing(NodeId id);
  void check_loss_of_vote(const sim::TraceEvent& status);
  void run_stand_in(NodeId id, bool begins);
  NodeId redirect(const Operation& operation);
  bool is_newcomer(NodeId id);
  void tell_of_space(const sim::FaultNote& note);
  void check_restored(const sim::TraceEvent& event);
  void check_own_ballot(NodeId id, Ballot ballot);
  std::uint64_t disk_errors(NodeId id);
  void note_disk_faults(NodeId id);
  void check_stop(const sim::TraceEvent& stop);
  // False if a fault may have damaged or replaced the machine's disk.
  bool is_sound(NodeId id);
  void note_status(NodeId id, std::uint64_t status);
  std::vector<NodeId> ids_of(sim::NodeSet set) const;

  LinkWatch* link_watch() { return clients_ ? clients_->link_watch() : nullptr; }

  Machine& machine(NodeId id) { return machines_[sim::index_of(id)]; }

  const ClusterOptions options_;
  const LoweredLimits limits_;
  const int nodes_;
  const std::uint64_t seed_;
  StackPool& stacks_;
  sim::Observer* watcher_;
  StateMachines* state_machines_;
  Rollout* rollout_;
  Application::Settings application_settings_;
  Notebook notebook_;
  properties::JudgeSet judge_set_;
  PointCounts points_{};
  std::vector<Machine> machines_;
  MembershipTracker membership_;
  FaultHistory faults_;
  std::uint64_t power_failures_ = 0;
  OlderCopies copies_;
  std::string beyond_promise_;
  // The backup from which the founders were restored, if they were.
  std::optional<Backup> restored_;
  // Present in runs with clients.
  std::optional<ClusterClients> clients_;
  // Declared last, so that it is destroyed first: that ends the processes, which still use the
  // fields above.
  std::unique_ptr<sim::World> world_;
};

}  // namespace holdfast::scenarios
