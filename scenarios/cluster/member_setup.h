#pragma once

// Gives each boot of a simulated member its options and its store, and creates the member's log
// before the first boot.

#include <memory>
#include <optional>
#include <utility>

#include "protocol/model/replica_store.h"

#include "scenarios/backups/backup.h"
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/machines/cluster_context.h"
#include "scenarios/cluster/machines/cluster_disks.h"
#include "scenarios/cluster/rollout.h"

namespace holdfast::scenarios {

class ClusterClients;

class MemberSetup {
 public:
  // The founders are restored from `restored`, if that is set.  The references must outlive this
  // object.
  MemberSetup(const ClusterContext& context,
              ClusterDisks& disks,
              Notebook& notebook,
              Application::Settings application,
              std::optional<Backup> restored)
      : context_(context),
        disks_(disks),
        notebook_(notebook),
        application_(std::move(application)),
        restored_(std::move(restored)) {}

  // From now on members take their addresses and their limit on entries from `clients`.  Call at
  // most once.
  void follow(ClusterClients& clients);

  // Null unless the log was restored from a backup.
  const Backup* restored() const { return restored_ ? &*restored_ : nullptr; }

  const Application::Settings& application() const { return application_; }

  // These three are for the machine's present boot.
  NodeOptions options_of(NodeId id) const;
  // The same for the member's own process, which may remember its previous boot.
  NodeOptions options_of_process(NodeId id) const;
  std::shared_ptr<ReplicaStore> make_store(NodeId id, Files& files, Tracer* tracer) const;
  EarlierRelease::MachineContext for_earlier_release(NodeId id, Files& files) const;

  // Creates the member's log on its disk, as an operator does once before the first start.
  // Requires: the machine has never booted.
  void initialise(NodeId id, Files& files) const;

 private:
  ClusterOptions settings_of(NodeId id) const;

  int members() const { return static_cast<int>(context_.machines.members().size()); }

  const ClusterContext context_;
  ClusterDisks& disks_;
  Notebook& notebook_;
  const Application::Settings application_;
  const std::optional<Backup> restored_;
  ClusterClients* clients_ = nullptr;
};

}  // namespace holdfast::scenarios
