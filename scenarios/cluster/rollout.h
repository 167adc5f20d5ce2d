#pragma once

// What a run needs to know of an earlier release whose members live beside today's, and who runs
// which.  scenarios/releases implements it.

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

// One life of a member that runs the earlier release, with that release's application on it.
class EarlierMember : public Process {
 public:
  struct Standing {
    bool ready = false;
    bool votes = false;
    bool coordinates = false;
    // It is up, and never was a member.
    bool is_newcomer = false;
    // Whom it takes for the coordinator.
    std::optional<NodeId> coordinator;
  };

  virtual Standing standing() const = 0;

  // It has refused its directory, by a fault of its release that is known and has been corrected.
  // The judges see a crash, and the machine is upgraded: today's code has to open the directory.
  virtual bool needs_upgrade() const = 0;

  // A step: Node::set_short_of_space(), if the release has it.
  virtual void set_short_of_space(bool is_short) = 0;

  // Each is a step, and does what the function of Application with the same name does.
  virtual void perform(const Operation& operation) = 0;
  virtual void catch_up_then(std::function<void()> done) = 0;
  virtual void persist_until_appended(std::function<void()> done) = 0;
};

class EarlierRelease {
 public:
  // A machine of the cluster.  All of it outlives the member.
  struct Seat {
    const ClusterOptions& cluster;
    int members = 0;
    NodeId id;
    // Counts the lives of its process.
    std::uint64_t life = 0;
    // See storage::DurableOptions.
    std::size_t log_zeros = 0;
    // The log is in kLogDirectory.
    Files& files;
    Notebook& notebook;
    const Application::Settings& application;
  };

  static constexpr const char* kLogDirectory = "/log";

  virtual ~EarlierRelease() = default;

  // Its members can change, and its entries have stamps from the first change on.
  virtual bool has_member_lists() const = 0;

  // What an operator does once, before the member ever runs.
  virtual void initialise(const Seat& seat) const = 0;

  // `stopped` runs in the step in which its storage failed.
  virtual std::unique_ptr<EarlierMember> boot(const Seat& seat,
                                              const Ports& ports,
                                              std::function<void()> stopped) const = 0;
};

inline bool changes_release(const Operation& operation) {
  return operation.kind == OperationKind::kUpgrade || operation.kind == OperationKind::kDowngrade;
}

// Which release is installed on each machine of one run, and which one runs there.
class Rollout {
 public:
  // Machines begin with the earlier release, unless the plan upgrades them at time 0.  `release`
  // outlives this.
  Rollout(const EarlierRelease& release, const RunPlan& plan);

  const EarlierRelease& release() const { return release_; }

  // The next life of the node runs the earlier release.
  bool has_earlier(NodeId id) const { return machines_[sim::index_of(id)].has_earlier; }

  // Requires: changes_release(operation).
  void install(const Operation& operation);

  // Null while the node is down or runs today's code.
  EarlierMember* member(NodeId id) const { return machines_[sim::index_of(id)].member; }

  // A life of the earlier release, which member() returns as long as it lasts.
  std::unique_ptr<Process> boot(const EarlierRelease::Seat& seat,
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
