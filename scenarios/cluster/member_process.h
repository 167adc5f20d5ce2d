#pragma once

// The process of a simulated member from one boot to its end: the Node, and the application on it.

#include <cstdint>
#include <memory>
#include <string>

#include "protocol/fiber/stack_pool.h"
#include "protocol/host.h"
#include "protocol/node.h"

#include "sim/network/sim_non_voter_network.h"
#include "storage/repair/repairing_store.h"

#include "properties/rules/resources.h"
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/cluster_clients.h"
#include "scenarios/cluster/copies/running_copy.h"
#include "scenarios/cluster/eager_disk.h"
#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/cluster_disks.h"
#include "scenarios/cluster/member_setup.h"
#include "scenarios/cluster/sim_server.h"
#include "scenarios/cluster/state_machines.h"

namespace holdfast::scenarios {

class MemberProcess final : public Process {
 public:
  // The parts of the cluster that a member uses.  They must outlive the process.
  struct Parts {
    const MemberSetup& setup;
    ClusterDisks& disks;
    Notebook& notebook;
    StackPool& stacks;
    // These two are null in runs without them.
    ClusterClients* clients = nullptr;
    StateMachines* state_machines = nullptr;
  };

  // The time by which step_stand_in() advances the stand-in.
  static constexpr Duration kStandInTick = Duration::milliseconds(1);

  // Machines::running() returns the process for as long as it exists.
  MemberProcess(const ClusterContext& context,
                const Parts& parts,
                NodeId id,
                const Ports& ports,
                Files& files);
  ~MemberProcess() override;

  void start() override;
  void on_frame(const Frame& frame) override;
  void on_alarm() override;
  void on_disconnect(NodeId member) override;

  // Runs a second process on a copy of the member's disk, and returns the frames that it sends.
  // send_as_copy() gives such frames to the network, and must be called in a step of the member.
  SentFrames run_copy(std::uint64_t copy) const;
  void send_as_copy(const SentFrames& frames);

  // A *stand-in* is a second process that starts with an empty disk and recovers under this
  // member's id.  Until it has recovered, it gets the frames that are sent to the member.  Call
  // these two in a step of the member.  step_stand_in() returns false if no stand-in is left.
  void begin_stand_in();
  bool step_stand_in();

  bool has_stand_in() const { return stand_in_ != nullptr; }

  Application& application() { return application_; }

  // Returns the store's notes on the data that it left out when it was opened.
  std::string store_notes() const;

  void check_state() const;

 private:
  enum class Phase : std::uint8_t {
    kRunning,
    // The node has stopped, and the process ends when it has closed its store.
    kClosing,
  };

  std::shared_ptr<ReplicaStore> make_store(Files& files);
  void on_stopped(const StoreError& error);
  void follow_members();
  void on_ready();
  void end_step();
  void check_unwritten();
  void check_fibers();

  const ClusterContext context_;
  const Parts parts_;
  const NodeId id_;
  Phase phase_ = Phase::kRunning;
  properties::ResourceCheck resources_;
  const std::unique_ptr<SimServerPorts> server_ports_;
  Ports ports_;
  Disk& disk_;
  // The machine's own tracer, which a disk job may still use after the process has ended.
  Tracer& tracer_;
  EagerDisk eager_disk_;
  sim::SimNonVoterNetwork non_voter_network_;
  // `node_` owns the store.  Null if the store is in memory.
  storage::RepairingStore* store_ = nullptr;
  Node node_;
  Application application_;
  const std::unique_ptr<SimServer> server_;
  const std::unique_ptr<Host> host_;
  std::unique_ptr<SecondProcess> stand_in_;
};

}  // namespace holdfast::scenarios
