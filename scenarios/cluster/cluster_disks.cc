// The part of Cluster that tells the judges what the disks hold, and which faults they have had.

#include <string>

#include "protocol/env/hash.h"

#include "scenarios/backups/directory_audit.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/rollout.h"

namespace holdfast::scenarios {

void Cluster::audit(NodeId id) {
  const sim::SimDisk& disk = world_->disk(id);
  if (options_.store != StoreKind::kLevelDb || options_.directory_sync == 0 ||
      node(id) == nullptr || !node(id)->is_ready() || node(id)->members().format() < kFormat3 ||
      !beyond_promise_.empty() || world_->options().profile != sim::Profile::kDefault) {
    return;
  }
  const sim::FileSystemImage files = disk.snapshot();
  const std::uint64_t key = mix(mix(seed_, id.value), world_->events());
  auto found = audit_directory(files, EarlierRelease::kLogDirectory, key);
  if (!found && disk.idle()) found = audit_last_write(files, EarlierRelease::kLogDirectory, key);
  if (found) judge_set_.object(*found->property, id, "in a copy of its directory: " + found->text);
}

void Cluster::check_restored(NodeId id) {
  if (const std::string difference = machine(id).durable.take_difference(); !difference.empty())
    judge_set_.object(properties::kRestoredState, id, "after its start, " + difference);
}

// A disk's own random errors count as storage faults, just like the faults that the plan lists.
void Cluster::note_disk_faults(NodeId id) {
  const sim::DiskFaultCounts& faults = world_->disk(id).faults();
  using sim::DiskFault;
  for (const DiskFault fault : {DiskFault::kOpenError,
                                DiskFault::kReadError,
                                DiskFault::kAppendError,
                                DiskFault::kSyncError,
                                DiskFault::kDirectoryError,
                                DiskFault::kFull,
                                DiskFault::kBitFlip,
                                DiskFault::kStaleCopy,
                                DiskFault::kDataSectors,
                                DiskFault::kDataStretched}) {
    if (faults.of(fault) == 0) continue;
    judge_set_.on_storage_fault(id);
    return;
  }
}

}  // namespace holdfast::scenarios
