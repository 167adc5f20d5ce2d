#pragma once

// Writes the folder of the cluster that a backup makes, from the folder of the old cluster.

#include <optional>
#include <string>
#include <vector>

#include "real/cli/setup/cluster_folder.h"

namespace holdfast::tools {

struct RestoredArguments {
  // The backup, and the folder to create.
  std::string input;
  std::string output;
  // The folders of the machines that become the members; empty: the present members.
  std::vector<std::string> members;
  // The last position to keep, if that is not the end of the backup.
  std::optional<Position> end;
  // The backup may be of another cluster, and its roles are dropped if the folder has no TLS.
  bool is_forced = false;
};

// What `holdfast restore FOLDER` needs to know.  It is stored in that folder.
struct RestorePlan {
  // The cluster whose directories are set aside.
  std::uint64_t replaced = 0;
  std::string backup;

  static SetupResult<RestorePlan> read(const std::filesystem::path& folder);
};

// Returns the lines that show the roles of a backup, which are not in force, and say how to confirm
// them with the configuration that `config` describes.
std::string roles_to_confirm(const Access& access, const std::string& config);

// Returns the steps that restore and start the cluster.  `folder` is only read.
SetupResult<std::string> write_restored_cluster(const ClusterFolder& folder,
                                                const RestoredArguments& arguments);

}  // namespace holdfast::tools
