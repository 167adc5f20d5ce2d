#pragma once

// The rules of the judge `backups` on how much a backup or a rescue must contain.

#include <string>

#include "properties/judge_set.h"

namespace holdfast::properties {

// A backup of the positions `range` must begin where the log does, and must reach the position that
// was `acknowledged` before the backup began.
void check_backup_range(JudgeSet& judges, NodeId id, Interval range, Position acknowledged);

// Describes a rescue of all disks that are left after the loss of a quorum.
struct LastRescue {
  // The first thing that the rescue has got wrong, or "".
  std::string wrong;
  // No fault has damaged any of the disks, or replaced it by an older copy.
  bool are_disks_sound = false;
  bool lacks_chosen_entry = false;
};

// A rescue of all disks must find every chosen entry, unless a fault has harmed one of the disks.
void check_last_rescue(JudgeSet& judges, LastRescue rescue);

}  // namespace holdfast::properties
