#pragma once

// Support for simulated runs in which some members run an earlier release of holdfast and others
// run the current code.  scenarios/releases implements the interfaces EarlierMember and
// EarlierRelease.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/process.h"

#include "scenarios/cluster/application.h"
#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

// The process of a member that runs the earlier release, from one boot to its end.  It includes
// that release's test application.
class EarlierMember : public Process {
 public:
  struct NodeStatus {
    bool ready = false;
    bool votes = false;
    bool coordinates = false;
    // True if the node is running but has never been a member.
    bool is_newcomer = false;
    // The member that this node believes to be the coordinator (the leader).
    std::optional<NodeId> coordinator;
  };

  virtual NodeStatus standing() const = 0;

  // Returns true if the member refused to open its data directory because of a known bug in its
  // release that the current code has fixed.  The simulator then treats the refusal as a crash and
  // upgrades the machine.  The current code must be able to open the directory.
  virtual bool needs_upgrade() const = 0;

  // Tells the member whether its disk is nearly full, if the release has
  // Node::set_short_of_space().  The call runs as one step (one event handler) of the member.
  virtual void set_short_of_space(bool is_short) = 0;

  // Each of these functions runs one step of the member, and behaves like the function of the same
  // name in the class Application (application.h).
  virtual void perform(const Operation& operation) = 0;
  virtual void catch_up_then(std::function<void()> done) = 0;
  virtual void persist_until_appended(std::function<void()> done) = 0;
};

class EarlierRelease {
 public:
  // Describes the simulated machine on which a member runs.  Everything that this struct refers to
  // outlives the member.
  struct MachineContext {
    const ClusterOptions& cluster;
    int members = 0;
    NodeId id;
    // Counts the boots of the member's process.
    std::uint64_t life = 0;
    // How many zero bytes are written ahead of the end of LevelDB's write-ahead log at a time (see
    // storage::DurableOptions).
    std::size_t log_zeros = 0;
    // The machine's file system.  The log is stored in the directory kLogDirectory.
    Files& files;
    Notebook& notebook;
    const Application::Settings& application;
  };

  static constexpr const char* kLogDirectory = "/log";

  virtual ~EarlierRelease() = default;

  // Returns true if the release supports changes of the member list.  In such a release, each entry
  // that is appended after the first such change also stores a timestamp and the total bytes
  // appended so far.
  virtual bool has_member_lists() const = 0;

  // Initialises the member's data directory, as an operator does once before the first start.
  virtual void initialise(const MachineContext& seat) const = 0;

  // Starts the member.  `stopped` is called in the step in which the member's storage fails.
  virtual std::unique_ptr<EarlierMember> boot(const MachineContext& seat,
                                              const Ports& ports,
                                              std::function<void()> stopped) const = 0;
};

inline bool changes_release(const Operation& operation) {
  return operation.kind == OperationKind::kUpgrade || operation.kind == OperationKind::kDowngrade;
}

// Tracks, for each machine of one run, which release is installed and which release is running.
class Rollout {
 public:
  // Each machine starts with the earlier release, unless an operation in `plan` upgrades the
  // machine at time 0.  `release` must outlive this object.
  Rollout(const EarlierRelease& release, const RunPlan& plan);

  const EarlierRelease& release() const { return release_; }

  // Returns true if the node will run the earlier release at its next boot.
  bool has_earlier(NodeId id) const { return machines_[sim::index_of(id)].has_earlier; }

  // Installs the release that an upgrade or downgrade operation asks for.  Requires:
  // changes_release(operation).
  void install(const Operation& operation);

  // Returns the node's process of the earlier release, or null while the node is down or runs the
  // current code.
  EarlierMember* member(NodeId id) const { return machines_[sim::index_of(id)].member; }

  // Starts a process of the earlier release.  member() returns that process for as long as it
  // exists.
  std::unique_ptr<Process> boot(const EarlierRelease::MachineContext& seat,
                                const Ports& ports,
                                std::function<void()> stopped);

 private:
  class Life;

  struct Machine {
    bool has_earlier = true;
    EarlierMember* member = nullptr;
  };

  const EarlierRelease& release_;
  std::vector<Machine> machines_;
};

}  // namespace holdfast::scenarios
