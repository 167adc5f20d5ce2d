#pragma once

// What a cluster's folder remembers of a restore: in pending.toml while it is under way, and in the
// file kLastRestoreFile afterwards.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "real/cli/setup/cluster_folder.h"

namespace holdfast::tools {

inline constexpr const char* kLastRestoreFile = "last-restore.json";

// The copy of the backup that the machines get.  It is in the folder until the restore has ended.
inline constexpr const char* kRestoreCopyFile = "restoring.backup";

struct RestoreRecord {
  // Each stage names the work that comes next.  The backup is written only in the first one, under
  // an id that no machine has run with, so a member that has voted is never made again.
  enum class Stage : std::uint8_t { kStage, kSwap, kTrial, kPutBack, kCommit };

  Stage stage = Stage::kStage;
  // Tells whether a command asks for the same restore: the backup, its end, and the named members.
  std::string request{};
  // Names the backup and its last position that is kept, for the operator.
  std::string source{};
  std::uint64_t old_cluster = 0;
  std::uint64_t new_cluster = 0;
  // Like the fields of protocol_server::Succession.
  std::uint64_t backup_cluster = 0;
  std::vector<std::uint64_t> old_earlier_ids{};
  std::uint64_t reported_version = 0;

  // The keys of the following are the names of the machines' folders.

  // The machines to work on, each with the id of the cluster whose data is set aside there.
  std::map<std::string, std::uint64_t> machines{};
  // The members of the new cluster.
  std::map<std::string, real::Config::Member> seats{};
  // The machines that the new cluster lacks.
  std::set<std::string> left_out{};
  // The machines that are not touched for now.  They join later, without data.
  std::set<std::string> skipped{};

  // Whole lines for the operator to read at the end.
  std::string advice{};

  // Returns the restore that is under way, or else the one that has made the folder's cluster.
  static SetupResult<std::optional<RestoreRecord>> of(const ClusterFolder& folder);

  // Writes this record into pending.toml.
  SetupResult<void> save(ClusterFolder& folder) const;

  // Takes this record out of pending.toml, and keeps it if the restore is committed.
  SetupResult<void> close(ClusterFolder& folder) const;

  // Returns the holder's configuration in the new cluster, whichever cluster's file it has now.
  SetupResult<File> file_of(const Holder& holder, const real::Heritage& heritage) const;
};

}  // namespace holdfast::tools
