#include "sim/fault_budget.h"

#include "protocol/env/check.h"

namespace holdfast::sim {

FaultBudget::FaultBudget(const WorldOptions& options)
    : limited_(options.profile == Profile::kDefault),
      down_max_(options.down_max),
      broken_disks_max_(options.broken_disks_max) {}

bool FaultBudget::allows(FaultKind kind, NodeId node) const {
  if (!limited_) return true;
  const NodeSet self = NodeSet::of(node);
  switch (kind) {
    case FaultKind::kWipe:
    case FaultKind::kCrashLost:
    case FaultKind::kCrashPrefix:
    case FaultKind::kCrashTorn:
    case FaultKind::kCrashInWrite:
    case FaultKind::kCrashSectors:
    case FaultKind::kCrashStretched:
    case FaultKind::kRestart:
      return (down_ | self).size() <= down_max_;
    case FaultKind::kOpenError:
    case FaultKind::kReadError:
    case FaultKind::kWriteError:
    case FaultKind::kSyncError:
    case FaultKind::kDirectoryError:
    case FaultKind::kDiskFull:
      return (broken_disks_ | self).size() <= broken_disks_max_;
    // The budget does not limit the faults below.  For damage to files and for kStaleCopy, the
    // injector asks the NodeFactory instead (may_damage() and may_put_back()).
    case FaultKind::kBitFlip:
    case FaultKind::kOverwrite:
    case FaultKind::kCutFile:
    case FaultKind::kBadSector:
    case FaultKind::kStaleCopy:
    case FaultKind::kCut:
    case FaultKind::kIsolate:
    case FaultKind::kSplit:
    case FaultKind::kBridge:
    case FaultKind::kRing:
    case FaultKind::kFreeze:
    case FaultKind::kPhase:
    case FaultKind::kClog:
    case FaultKind::kSwizzle:
    case FaultKind::kLoss:
    case FaultKind::kDuplicate:
    case FaultKind::kCorrupt:
    case FaultKind::kPause:
    case FaultKind::kSlow:
    case FaultKind::kDrift:
    case FaultKind::kJump:
    case FaultKind::kDiskStall:
    case FaultKind::kDiskSlow:
      return true;
  }
  HOLDFAST_UNREACHABLE("a fault kind without a budget");
}

void FaultBudget::disk_mended(NodeId node) {
  HOLDFAST_REQUIRE(broken_[index_of(node)] > 0, node);
  if (--broken_[index_of(node)] == 0) broken_disks_ = broken_disks_ - NodeSet::of(node);
}

}  // namespace holdfast::sim
