#pragma once

// The rules for a member whose files may be damaged: how it repairs its store, and when it may stop
// because of its files.

#include <cstdint>
#include <string_view>

#include "properties/judge_set.h"

namespace holdfast::properties {

// For the judge `repaired`.  Belongs to one machine, and outlasts its processes.
class RepairCheck {
 public:
  // What a member is set to do when it finds damage.
  enum class Setting : std::uint8_t { kRebuild, kStop };

  // These two note what happened to the machine's files.  report() passes a mistake on.
  void on_rebuilt(Setting setting);
  void on_users_files_lost();

  // Reports the latest mistake since the last call, if there was one.
  void report(JudgeSet& judges, NodeId id);

 private:
  enum class Mistake : std::uint8_t { kNone, kRebuiltAgainstSetting, kLostUsersFiles };

  Mistake mistake_ = Mistake::kNone;
};

// Describes a member that has stopped itself.
struct MemberStop {
  std::string_view reason;
  // The summary in its store disagrees with the store's records.
  bool has_wrong_summary = false;
  // It says that its files are corrupt.
  bool claims_corruption = false;
  // An injected fault may have damaged its files.
  bool may_be_damaged = false;
};

// I/O errors and a full disk may stop a member, but must not corrupt its files.  Corruption is
// reported only as the first violation of a run, because an earlier bug may have caused it.
void check_stop(JudgeSet& judges, NodeId id, const MemberStop& stop);

}  // namespace holdfast::properties
