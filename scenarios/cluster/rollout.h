#pragma once

// Support for simulated runs in which some members run an earlier release of holdfast and others
// run the current code.  scenarios/releases implements the interfaces EarlierMember and
// EarlierRelease.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/process.h"

#include "scenarios/cluster/application.h"
#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

class Cluster;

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
    // The format of its member list, or 0 if it has none; and Metadata::stored_format().
    std::uint32_t list_format = 0;
    std::uint32_t stored_format = 0;
  };

  virtual NodeStatus standing() const = 0;

  // Returns how many frames this process could not decode.
  virtual std::uint64_t unreadable_frames() const = 0;

  // Tells the member whether its disk is nearly full.  The call runs as one step (one event
  // handler) of the member.
  virtual void set_short_of_space(bool is_short) = 0;

  // Starts what the release's `holdfast upgrade --finish` does on a coordinator, as one step.
  virtual void finish_upgrade(std::uint32_t format) = 0;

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
    // The machine's file system.  The log is stored in the directory Machines::kLogDirectory.
    Files& files;
    Notebook& notebook;
    const Application::Settings& application;
  };

  virtual ~EarlierRelease() = default;

  // These two return the newest wire version and the newest format that the release supports.
  virtual std::uint16_t wire_version() const = 0;
  virtual std::uint32_t newest_format() const = 0;

  // Initialises the member's data directory, as an operator does once before the first start.
  virtual void initialise(const MachineContext& seat) const = 0;

  // Starts the member.  `stopped` is called in the step in which the member's storage fails.
  virtual std::unique_ptr<EarlierMember> boot(const MachineContext& seat,
                                              const Ports& ports,
                                              std::function<void()> stopped) const = 0;
};

// Tracks, for each machine of one run, which release is installed and which release is running.
//
// It also stands in for the handshake of connections: a frame arrives only if its sender, when it
// sent the frame, had a wire version in common with its receiver.  For the current code,
// protocol_server::oldest_peer_version() decides that.
class Rollout {
 public:
  // The frames between machines of different releases.
  struct Frames {
    std::uint64_t delivered = 0;
    // Dropped because of the member list of the machine with the current code.
    std::uint64_t refused_for_older_list = 0;
    std::uint64_t refused_for_newer_list = 0;
  };

  // Each machine starts with the earlier release, unless an operation in `plan` upgrades the
  // machine at time 0.  `release` must outlive this object.
  Rollout(const EarlierRelease& release, const RunPlan& plan);

  const EarlierRelease& release() const { return release_; }

  const Frames& frames() const { return frames_; }

  // Returns true if the node will run the earlier release at its next boot.  A downgrade has no
  // effect while the directory may hold a format that the earlier release lacks.
  bool has_earlier(NodeId id) const {
    const Machine& machine = machines_[sim::index_of(id)];
    return machine.wants_earlier && !machine.may_hold_newer_format;
  }

  // Installs the release that `kind`, which is kUpgrade or kDowngrade, asks for.
  void install(NodeId id, OperationKind kind);

  void on_disk_lost(NodeId id) { machines_[sim::index_of(id)].may_hold_newer_format = false; }

  // True once the log has a format that the earlier release lacks, or may be about to get one.
  bool has_newer_format() const { return has_newer_format_; }

  void expect_newer_format() { has_newer_format_ = true; }

  // Returns the node's process of the earlier release, or null while the node is down or runs the
  // current code.
  EarlierMember* member(NodeId id) const { return machines_[sim::index_of(id)].member; }

  // Starts a process of the earlier release.  member() returns that process for as long as it
  // exists.
  std::unique_ptr<Process> boot_earlier(Cluster& cluster,
                                        const EarlierRelease::MachineContext& seat,
                                        const Ports& ports);

  // Starts the process with the current code that `make` creates on the ports that it is given.
  using MakeProcess = std::function<std::unique_ptr<Process>(const Ports&)>;
  std::unique_ptr<Process> boot_current(Cluster& cluster,
                                        NodeId id,
                                        const Ports& ports,
                                        const MakeProcess& make);

 private:
  class Life;

  struct Machine {
    bool wants_earlier = true;
    bool may_hold_newer_format = false;
    EarlierMember* member = nullptr;
  };

  // One end of a connection, at one moment.
  struct Peer {
    bool is_earlier = false;
    // These two describe an end with the current code.
    bool accepts_earlier = false;
    bool has_newer_list = false;
  };

  void note_sender(const Frame& frame, Peer sender);
  bool connects(Peer a, Peer b);

  const EarlierRelease& release_;
  std::vector<Machine> machines_;
  bool has_newer_format_ = false;
  Frames frames_;
  // The senders of the frames in flight.  The receiver has to decide, because a frame may reach a
  // later boot of its receiver, which may run another release.
  std::map<std::weak_ptr<const std::string>, Peer, std::owner_less<>> senders_;
  std::size_t senders_max_ = 0;
};

// Plays the operator of an upgrade.  It has no state of its own, and its references must stay valid
// while the cluster runs.
class RolloutOperator {
 public:
  RolloutOperator(Cluster& cluster, Rollout& rollout, const ClusterOptions& options)
      : cluster_(cluster),
        rollout_(rollout),
        options_(options) {}

  // Performs an operation of the kind kUpgrade or kDowngrade.
  void install(const Operation& operation) const;

  // Does what `holdfast upgrade --finish` does, if machine `id` coordinates.
  void finish(NodeId id, std::uint32_t format) const;

  // Once their faults have ended, upgrades all of the machines `healed` if one of them refuses the
  // earlier release.  A log that began in that release's newest format gets no such help, because
  // the two releases must make progress together until the upgrade is finished.
  void complete(sim::NodeSet healed) const;

 private:
  Cluster& cluster_;
  Rollout& rollout_;
  const ClusterOptions& options_;
};

}  // namespace holdfast::scenarios
