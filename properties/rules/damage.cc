#include "properties/rules/damage.h"

#include <string>
#include <utility>

#include "properties/safety/repaired.h"

namespace holdfast::properties {

void RepairCheck::on_rebuilt(Setting setting) {
  if (setting == Setting::kStop) mistake_ = Mistake::kRebuiltAgainstSetting;
}

void RepairCheck::on_users_files_lost() {
  mistake_ = Mistake::kLostUsersFiles;
}

void RepairCheck::report(JudgeSet& judges, NodeId id) {
  switch (std::exchange(mistake_, Mistake::kNone)) {
    case Mistake::kNone:
      return;
    case Mistake::kRebuiltAgainstSetting:
      return judges.object(
          kRepaired, id, "this member rebuilds its store, although it is set to stop");
    case Mistake::kLostUsersFiles:
      return judges.object(
          kRepaired, id, "a rebuild has lost the files of the user's state machine");
  }
}

void check_stop(JudgeSet& judges, NodeId id, const MemberStop& stop) {
  const std::string reason(stop.reason);
  if (stop.has_wrong_summary) judges.object(kStored, id, reason);
  if (stop.claims_corruption && !stop.may_be_damaged && judges.verdict().clean())
    judges.on_abort(id, "its files are corrupt, but no fault has damaged them: " + reason);
}

}  // namespace holdfast::properties
