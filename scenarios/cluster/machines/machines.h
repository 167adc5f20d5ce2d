#pragma once

// The machines of a simulated cluster: what runs on each now, and what outlasts its processes.

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/node.h"

#include "sim/observer.h"
#include "sim/plan/topology.h"
#include "storage/memory_store.h"

#include "properties/rules/durable_state.h"

namespace holdfast::scenarios {

class MemberProcess;
class SimServer;

class Machines {
 public:
  // The directory in which a member of any release stores its log.
  static constexpr const char* kLogDirectory = "/log";

  // A member that runs the current code.  All three are null while the machine is down or runs
  // anything else.  `server` is also null in runs without clients.
  struct Running {
    MemberProcess* process = nullptr;
    Node* node = nullptr;
    SimServer* server = nullptr;
  };

  // The first `members` of the `count` machines are members or may become members.
  Machines(int count, int members, std::uint64_t seed);

  std::size_t count() const { return machines_.size(); }

  const std::vector<NodeId>& members() const { return members_; }

  std::vector<NodeId> members_among(sim::NodeSet set) const;

  const Running& running(NodeId id) const { return machine(id).running; }

  Node* node(NodeId id) const { return running(id).node; }

  // Returns how often the machine has booted.
  std::uint64_t life(NodeId id) const { return machine(id).life; }

  std::uint16_t disks_lost(NodeId id) const { return machine(id).disks_lost; }

  const std::optional<PreviousBoot>& previous_boot(NodeId id) const {
    return machine(id).previous_boot;
  }

  bool is_catching_up(NodeId id) const { return machine(id).is_catching_up; }

  // The contents of the disk, in runs that use the in-memory store.
  storage::MemoryImage& image(NodeId id) { return machine(id).image; }

  properties::DurableState& durable(NodeId id) { return machine(id).durable; }

  // These two require that the machine's last process has ended.
  void on_boot(NodeId id);
  void on_power_failed(NodeId id);

  // A member's process calls these two when it has been constructed, and before it is destroyed.
  void attach(NodeId id, Running process);
  void detach(NodeId id);

  void on_disk_lost(NodeId id) { ++machine(id).disks_lost; }

  void on_event(const sim::TraceEvent& event);

 private:
  struct Machine {
    Running running;
    storage::MemoryImage image;
    properties::DurableState durable;
    std::optional<PreviousBoot> previous_boot;
    std::uint64_t life = 0;
    std::uint16_t disks_lost = 0;
    bool is_catching_up = false;
  };

  Machine& machine(NodeId id) { return machines_[sim::index_of(id)]; }

  const Machine& machine(NodeId id) const { return machines_[sim::index_of(id)]; }

  const std::uint64_t seed_;
  std::vector<Machine> machines_;
  std::vector<NodeId> members_;
  std::uint64_t power_failures_ = 0;
};

}  // namespace holdfast::scenarios
