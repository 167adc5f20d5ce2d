// The part of Cluster that tells the judges what the disks hold, and which faults they have had.

#include <algorithm>
#include <string>

#include "protocol/env/hash.h"

#include "protocol/model/events.h"

#include "storage/repair/replacement.h"
#include "storage/start_scan.h"

#include "scenarios/backups/directory_audit.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/rollout.h"

namespace holdfast::scenarios {
namespace {

bool may_be_damaged(const sim::DiskFaultCounts& faults) {
  using F = sim::DiskFault;
  constexpr F kDamaging[] = {F::kBitFlip, F::kStaleCopy, F::kDataSectors, F::kDataStretched};
  return std::ranges::any_of(kDamaging, [&](F fault) { return faults.of(fault) != 0; });
}

}  // namespace

void Cluster::audit(NodeId id) {
  const sim::SimDisk& disk = world_->disk(id);
  if (options_.store != StoreKind::kLevelDb || options_.directory_sync == 0 ||
      node(id) == nullptr || !node(id)->is_ready() || !beyond_promise_.empty() ||
      world_->options().profile != sim::Profile::kDefault || is_damaged(id)) {
    return;
  }
  const sim::FileSystemImage files = disk.snapshot();
  const std::uint64_t key = mix(mix(seed_, id.value), world_->events());
  auto found = audit_directory(files, EarlierRelease::kLogDirectory, key);
  if (!found && disk.idle()) found = audit_last_write(files, EarlierRelease::kLogDirectory, key);
  if (found) judge_set_.object(*found->property, id, "in a copy of its directory: " + found->text);
}

// Checks that a member never proposes with a ballot that one of its earlier boots has reserved.
// Using a ballot twice does visible harm only by rare chance, so other judges would mostly miss it.
void Cluster::check_own_ballot(NodeId id, Ballot ballot) {
  if (node(id) == nullptr || ballot.round() > machine(id).rounds_at_boot) return;
  const Metadata& metadata = node(id)->image().metadata();
  if (ballot != Ballot::of(ballot.round(), metadata.incarnation.value, id)) return;
  judge_set_.object(properties::kRestoredState,
                    id,
                    "this member proposes in round " + std::to_string(ballot.round()) +
                        ", which an earlier boot has reserved");
}

void Cluster::check_restored(const sim::TraceEvent& event) {
  const NodeId id = event.node;
  if (event.kind == EventKind::kPromised) check_own_ballot(id, {event.words.begin()[1]});
  if (event.kind == EventKind::kRestored) {
    const Metadata* const stored = machine(id).durable.metadata();
    machine(id).rounds_at_boot = stored == nullptr ? 0 : stored->rounds_reserved;
  }
  if (const std::string difference = machine(id).durable.take_difference(); !difference.empty())
    judge_set_.object(properties::kRestoredState, id, "after its start, " + difference);
  if (machine(id).durable.take_early_write())
    judge_set_.object(properties::kMigrated, id, "this member writes before it has migrated");
}

std::optional<NodeId> Cluster::coordinator_with_older_list(sim::NodeSet machines) {
  for (const NodeId id : ids_of(machines)) {
    const Node* const member = node(id);
    if (member != nullptr && member->coordinating() && !member->members().has_current_list())
      return id;
  }
  return std::nullopt;
}

std::uint64_t Cluster::disk_errors(NodeId id) {
  using enum sim::DiskFault;
  std::uint64_t errors = 0;
  for (const auto fault :
       {kOpenError, kReadError, kAppendError, kSyncError, kDirectoryError, kFull})
    errors += world_->disk(id).faults().of(fault);
  return errors;
}

// Tells the judges if a disk fault explains why this member stops.  An I/O error excuses only the
// process that has met it, while damaged files also excuse every later process.
void Cluster::note_disk_faults(NodeId id) {
  if (disk_errors(id) != machine(id).disk_errors_at_boot ||
      may_be_damaged(world_->disk(id).faults()) || is_damaged(id))
    judge_set_.on_storage_fault(id);
}

// I/O errors and a full disk may stop a member, but must not corrupt its files.
void Cluster::check_stop(const sim::TraceEvent& stop) {
  if (world_->options().profile != sim::Profile::kDefault) return;
  const std::string reason(stop.bytes);
  note_refused_repair(reason);
  if (reason.find(storage::kWrongSummary) != std::string::npos)
    judge_set_.object(properties::kStored, stop.node, reason);
  const bool is_corrupt =
      static_cast<StoreError::Kind>(*stop.words.begin()) == StoreError::Kind::kCorrupt;
  // A run that tests a user's state machines checks the stops of members separately.
  if (is_corrupt && state_machines_ == nullptr && judge_set_.verdict().clean() &&
      !may_be_damaged(world_->disk(stop.node).faults()) && !is_damaged(stop.node)) {
    judge_set_.on_abort(stop.node,
                        "its files are corrupt, but no fault has damaged them: " + reason);
  }
}

RescueCheck Cluster::rescue(sim::NodeSet machines) {
  Rescuer rescuer(judge_set_.facts().chosen(), options_of(NodeId{1}), first_slot());
  for (const NodeId id : ids_of(machines)) {
    if (!is_sound(id)) continue;
    if (options_.store == StoreKind::kMemory) {
      rescuer.add(id, machine(id).image);
    } else if (is_damaged(id)) {
      rescuer.add_damaged(id, world_->disk(id).snapshot(), EarlierRelease::kLogDirectory);
    } else {
      rescuer.add(id, world_->disk(id).snapshot(), EarlierRelease::kLogDirectory);
    }
    if (machine(id).damage && machine(id).damage->has_damaged_copy()) {
      const auto original = std::string(EarlierRelease::kLogDirectory) + storage::kDamagedEnding;
      rescuer.add_damaged(id, world_->disk(id).snapshot(), original);
    }
  }
  return rescuer.merge();
}

void Cluster::judge_rescue(const Operation& operation) {
  if (world_->options().profile != sim::Profile::kDefault || !beyond_promise_.empty()) return;
  sim::NodeSet machines = sim::NodeSet::of(operation.node);
  for (const NodeId id : ids_of(sim::NodeSet::first(nodes_)))
    if (mix(operation.arg, id.value) % 3 == 0) machines = machines | sim::NodeSet::of(id);
  const RescueCheck check = rescue(machines);
  const std::string text = "holdfast rescue of the disks of the nodes " + sim::to_string(machines);
  with_application(operation.node, [&](Application& application) {
    application.record_command(text, check.has_merged ? Outcome::kOk : Outcome::kFailed);
  });
  if (!check.wrong.empty())
    judge_set_.object(properties::kBackups, operation.node, text + ": " + check.wrong);
}

bool Cluster::is_sound(NodeId id) {
  return !judge_set_.facts().replica(id).may_be_copy && !may_be_damaged(world_->disk(id).faults());
}

void Cluster::demand_complete_rescue() {
  const sim::NodeSet all = sim::NodeSet::first(nodes_);
  const RescueCheck check = rescue(all);
  std::string wrong = check.wrong;
  const bool are_sound =
      std::ranges::all_of(ids_of(all), [&](NodeId id) { return is_sound(id) && !was_damaged(id); });
  if (wrong.empty() && are_sound && check.has_lost) wrong = "it lacks an entry that was chosen";
  if (wrong.empty()) return;
  judge_set_.object(properties::kBackups,
                    NodeId{1},
                    "holdfast rescue of all disks, after the loss of a quorum: " + wrong);
}

}  // namespace holdfast::scenarios
