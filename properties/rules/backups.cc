#include "properties/rules/backups.h"

namespace holdfast::properties {

void check_backup_range(JudgeSet& judges, NodeId id, Interval range, Position acknowledged) {
  if (range.last >= acknowledged && range.first <= judges.facts().chosen().truncated()) return;
  judges.object(kBackups,
                id,
                "a backup of the positions " + std::to_string(range.first.value) + " to " +
                    std::to_string(range.last.value) +
                    " lacks entries; before it began, position " +
                    std::to_string(acknowledged.value) + " was acknowledged");
}

void check_last_rescue(JudgeSet& judges, LastRescue rescue) {
  if (rescue.wrong.empty() && rescue.are_disks_sound && rescue.lacks_chosen_entry)
    rescue.wrong = "it lacks an entry that was chosen";
  if (rescue.wrong.empty()) return;
  judges.object(kBackups,
                NodeId{1},
                "holdfast rescue of all disks, after the loss of a quorum: " + rescue.wrong);
}

}  // namespace holdfast::properties
