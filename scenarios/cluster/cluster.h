#pragma once

// A cluster of members in a simulated world, with an application on each and all judges watching.
//
// It casts the world's processes (sim::NodeFactory), passes on what nodes record to the judges
// (sim::Observer), and knows what the world may not: who coordinates, who catches up, what a wipe
// costs.

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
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
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/cluster_clients.h"
#include "scenarios/cluster/membership_tracker.h"
#include "scenarios/cluster/older_copies.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

// Counts, indexed by Point.
using PointCounts = std::array<std::uint64_t, static_cast<std::size_t>(Point::kCount)>;

class Guests;
class Rollout;

// Who takes part in a run besides today's members and their applications; either may be null.
struct Visitors {
  // guest.h
  Guests* guests = nullptr;
  // rollout.h
  Rollout* rollout = nullptr;
};

class Cluster final : private sim::NodeFactory, private sim::Observer {
 public:
  // Every directory is initialised (unless the members do that), every member boots at once.
  // `stacks`, `watcher` (who sees what the judges see; may be null) and the visitors outlive it.
  // Requires: validate() of both options found nothing.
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

  // The member that runs on `node`, or none while it is down or runs an earlier release.
  Node* node(NodeId id);

  // What is on the disk of `node`, where the stores are in memory.
  const storage::MemoryImage& image(NodeId id) { return machine(id).image; }

  // Counts the lives of the member on `node`, from 1; 0 before the first.
  std::uint64_t life(NodeId id) { return machine(id).life; }

  // Operations happen at their times, each on its node's application if that is up then.
  void schedule(std::span<const Operation> operations);

  // The same now, between two steps; nothing if the node is down.
  void perform(const Operation& operation);

  // Runs `action` with the application on `id`, as a step; nothing if the node is down.
  void with_application(NodeId id, const std::function<void(Application&)>& action);

  // The first so many nodes are, or may become, members.
  int members() const { return nodes_; }

  // Members whose directories vote.
  sim::NodeSet voting() const { return membership_.voting(); }

  using List = MembershipTracker::List;

  // The lists that some members may still go by: from the latest that a quorum of its members has
  // on its disks.
  std::vector<List> lists_in_use() const { return membership_.lists_in_use(); }

  // Why the run has gone beyond what the cluster promises to survive; empty: it has not.
  const std::string& beyond_promise() const { return beyond_promise_; }

  std::uint64_t operations() { return notebook_.ids().last(); }

 private:
  class Member;

  // One machine, over all lives of its process.
  struct Machine {
    Member* member = nullptr;
    // Of that member, if it has clients.
    SimServer* server = nullptr;
    storage::MemoryImage image;
    bool catching_up = false;
    std::uint64_t life = 0;
    std::uint16_t disks_lost = 0;
  };

  std::unique_ptr<Process> boot(NodeId id, const Ports& ports, Files& files) override;
  void power_failed(NodeId id) override;
  void wiped(NodeId id) override;
  std::vector<NodeId> with_role(sim::Role role) override;
  bool may_wipe(NodeId id) override;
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

  NodeOptions options_of(NodeId id);
  std::shared_ptr<ReplicaStore> make_store(NodeId id, Files& files);
  void initialise(NodeId id);
  std::unique_ptr<Process> boot_earlier(NodeId id, const Ports& ports, Files& files);
  void install(const Operation& operation);
  void lose_disk(NodeId id);
  // With `linked_to`, only those that it can reach now.
  std::vector<OlderCopies::Other> open_members(std::optional<NodeId> linked_to = std::nullopt);
  void on_ready(NodeId id);
  NodeId redirect(const Operation& operation);
  bool is_newcomer(NodeId id);
  void tell_of_space(const sim::FaultNote& note);
  void note_disk_faults(NodeId id);
  void note_status(NodeId id, std::uint64_t status);
  std::vector<NodeId> ids_of(sim::NodeSet set) const;

  Machine& machine(NodeId id) { return machines_[sim::index_of(id)]; }

  const ClusterOptions options_;
  const int nodes_;
  const std::uint64_t seed_;
  StackPool& stacks_;
  sim::Observer* watcher_;
  Guests* guests_;
  Rollout* rollout_;
  Application::Settings application_settings_;
  Notebook notebook_;
  properties::JudgeSet judge_set_;
  PointCounts points_{};
  std::vector<Machine> machines_;
  MembershipTracker membership_;
  std::uint64_t power_failures_ = 0;
  OlderCopies copies_;
  std::string beyond_promise_;
  // Present in runs with clients.
  std::optional<ClusterClients> clients_;
  // Last: its destruction ends the processes, which still use what is above.
  std::unique_ptr<sim::World> world_;
};

}  // namespace holdfast::scenarios
