#pragma once

// The machines of a run with restores, and the names under which they reach each other.
//
// Machines 1 to 3 found the old cluster, and machine 4 is its listener, which may become a member.
// Machines 5 and 6 are spares, which may take over the names of machines 1 and 2.  These two then
// keep running, and the old cluster's machines still reach them.  Clients run on machine 7, whose
// names lead to the spares, and on machine 8, whose names may still lead to the old machines.

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/link/heritage.h"

#include "sim/world.h"
#include "storage/memory_store.h"

#include "properties/safety/heirs.h"
#include "scenarios/cluster/sim_server.h"
#include "scenarios/cluster/stream_dialer.h"
#include "scenarios/plan/point_counts.h"
#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

class RestoreSite final : private sim::NodeFactory, private sim::Observer {
 public:
  static constexpr int kFounders = 3;
  static constexpr NodeId kListener{4};
  static constexpr NodeId kNearClients{7};
  static constexpr NodeId kFarClients{8};
  static constexpr std::uint64_t kFirstCluster = 1000;

  // What an operator finds and changes on the machine of a member or listener.
  struct Machine {
    // The member id and the cluster in its configuration, and the keys that SIGHUP applies.
    NodeId name{};
    std::uint64_t cluster = kFirstCluster;
    protocol_link::Heritage heritage{};
    storage::MemoryImage* directory = nullptr;
    // False if its unit is disabled, so that a boot starts no member.
    bool is_enabled = true;
    // Null while no member runs.
    SimServer* server = nullptr;
    Node* node = nullptr;
  };

  // The arguments must outlive the site.  `watcher` may be null.
  RestoreSite(const RunPlan& plan, StackPool& stacks, sim::Observer* watcher);
  ~RestoreSite() override;

  sim::World& world() { return *world_; }

  const RunPlan& plan() const { return plan_; }

  const PointCounts& points() const { return points_; }

  properties::HeirsJudge& judge() { return judge_; }

  const properties::Verdict& verdict() const { return verdict_; }

  // Adds a violation of `property`, unless `text` is empty.
  void object(std::string text,
              const properties::PropertyInfo& property = properties::kHeirs,
              properties::CheckSite where = properties::CheckSite::current());

  // True if a fault has ended the clients, which no drawn plan does.
  bool has_lost_clients() const { return has_lost_clients_; }

  // Runs `body` in a fiber on a machine for clients.  Must not be called inside a step.
  void spawn(NodeId machine, std::function<void(ClientMachine&)> body);

  // The options of a client whose file names `cluster` and the founders.
  protocol_client::ClientOptions client_options(std::uint64_t cluster) const;
  NodeOptions options_of(NodeId name, std::uint64_t cluster) const;

  // Returns an empty directory, which lives as long as the site.
  storage::MemoryImage& new_directory() { return directories_.emplace_back(); }

  // From now on, these names lead to the spares.  Requires: they are among 1 and 2.
  void move_names(sim::NodeSet names) { moved_ = names; }

  // Says where the names lead for the clients on kFarClients.
  enum class View : std::uint8_t { kOld, kNew };

  void set_far_view(View view) { far_view_ = view; }

  // Returns the machine that the operator reaches under this name.
  Machine& at(NodeId name) { return machines_[sim::index_of(machine_of(name, View::kNew))]; }

  // Stops the member on that machine, calls `change`, and starts the member if it is enabled then.
  // Must not be called inside a step.
  void restart(NodeId name, const std::function<void(Machine&)>& change);

 private:
  class Names;
  class MemberProcess;
  class ClientProcess;

  std::unique_ptr<Process> boot(NodeId id, const Ports& ports, Files& files) override;
  void power_failed(NodeId id) override;
  void check_state(NodeId id) override;

  void wiped(NodeId) override {}

  std::vector<NodeId> with_role(sim::Role role) override;

  bool may_wipe(NodeId) override { return false; }

  void on_event(const sim::TraceEvent& event) override;
  void on_point(NodeId id, Point point) override;
  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;
  void on_heal(Instant when, sim::NodeSet core) override;

  NodeId machine_of(NodeId name, View view) const;
  // Returns the machine that gets what the machine `from` sends to `name`, or 0 if there is none.
  NodeId route(NodeId from, NodeId name) const;
  NodeId name_of(NodeId machine) const;

  const RunPlan& plan_;
  StackPool& stacks_;
  sim::Observer* const watcher_;
  AddressBook addresses_;
  PointCounts points_{};
  properties::HeirsJudge judge_;
  properties::Verdict verdict_;
  std::deque<storage::MemoryImage> directories_;
  std::array<Machine, 6> machines_{};
  std::array<ClientProcess*, 2> clients_{};
  sim::NodeSet moved_;
  View far_view_ = View::kOld;
  std::uint64_t boots_ = 0;
  std::uint64_t events_ = 0;
  bool has_lost_clients_ = false;
  // Declared last, because its processes use the fields above until they end.
  std::unique_ptr<sim::World> world_;
};

}  // namespace holdfast::scenarios
