#pragma once

// Decides what `holdfast restore FOLDER` will do, and checks that it can.  Nothing here changes the
// folder or a machine.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "real/backup/backup_copy.h"
#include "real/cli/apply/apply.h"
#include "real/cli/backup_limit.h"
#include "real/cli/restore/record.h"

namespace holdfast::tools {

struct RestoreOptions {
  std::string folder;
  std::string input;
  LimitArguments limit;
  // The folders of the machines that become the members; empty: the present members.
  std::vector<std::string> members;
  // The ids of clusters that may be replaced, although the backup is not theirs.
  std::vector<std::uint64_t> instead_of;
  bool drops_roles = false;
  bool undoes = false;
  // Of these, `skip`, `yes`, `dry_run` and `deadline` are used.
  ApplyOptions apply;

  bool may_replace(std::uint64_t cluster) const;
};

// The backup, which has been verified, and how much of it is wanted.
struct RestoreSource {
  real::BackupSurvey backup;
  ChosenEnd chosen;
  // See RestoreRecord::request.
  std::string request;

  static SetupResult<RestoreSource> read(const RestoreOptions& options);
};

struct RestorePlan {
  // It lacks `new_cluster`, which is drawn from the copy of the backup.
  RestoreRecord record;
  real::BackupChanges changes;
};

// Asks the machines, and prints the plan.  Requires: `folder` is from ClusterFolder::open().
SetupResult<RestorePlan> plan_restore(const ClusterFolder& folder,
                                      const RestoreSource& source,
                                      const RestoreOptions& options);

}  // namespace holdfast::tools
