#pragma once

// The work of `holdfast apply`: makes the machines and the log match a cluster's folder.

#include <string>
#include <vector>

#include "real/cli/setup/cluster_folder.h"

namespace holdfast::tools {

struct ApplyOptions {
  // The folders of the machines to work on; empty: all.
  std::vector<std::string> only = {};
  // The folders of machines that are neither checked nor touched.
  std::vector<std::string> skip = {};
  // Do not ask.
  bool yes = false;
  // Only print the plan.
  bool dry_run = false;
  // Restart each machine, even if its file has not changed.
  bool restarts = false;
  // For a command that runs apply as a part of its work: print no notes, and no plan unless it has
  // to be confirmed.
  bool is_quiet = false;
  // How long to wait for a machine to vote again, or for a change of the members to make progress.
  Duration deadline = Duration::seconds(60);

  // Returns true if `only` and `skip` allow work on this machine.
  bool includes(const std::string& machine) const;
};

// Fails unless `options.only` and `options.skip` name machines of the folder.
SetupResult<void> check_machine_names(const ClusterFolder& folder, const ApplyOptions& options);

// Prints `consequence`, if any, and asks the operator, unless `options.yes` is set.  Without a
// terminal the answer is no.  The error has no text, because the reason is printed already.
SetupResult<void> ask_operator(const std::string& consequence, const ApplyOptions& options);

// Prints a line of a plan or of progress at once, harmless for the terminal.
void say(const std::string& line);

// Prints the error, if there is one, and returns the exit code.
int exit_code_after(const SetupResult<void>& outcome);

// Opens the folder, prints the plan, asks, and carries it out.  It does not look at
// Pending::restore, so a restore can use it.  Requires: the caller holds the folder's lock, and
// reads the folder again afterwards.
SetupResult<void> apply_folder(const std::string& path, const ApplyOptions& options);

// Gives the roles of `folder.pending`, as the folder's administrator, and saves the folder without
// them.
SetupResult<void> give_pending_roles(ClusterFolder& folder, Duration patience);

}  // namespace holdfast::tools
