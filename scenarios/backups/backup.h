#pragma once

// A backup in memory, and what a restore must make of it.

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/client/backup.h"
#include "protocol/model/replica_store.h"
#include "protocol/replica/options.h"

namespace holdfast::scenarios {

struct Backup {
  protocol_client::BackupRange range;
  std::vector<protocol_client::ReadEntry> entries;
};

// Draws the backup of a log that no run has written.  It has `entries` entries from `begin` on,
// some with keys and some with times below `now_ms`, and may have limits and holds.
Backup draw_backup(std::uint64_t seed, Position begin, std::int64_t entries, std::uint64_t now_ms);

// The limits and holds that the manual promises for a cluster restored from `backup`.
Retention promised_retention(const protocol_client::BackupRange& backup);

// Runs the code of `holdfast restore`.  Requires: `store` is open and empty, and does not fail.
void restore(const Backup& backup, const NodeOptions& member, ReplicaStore& store);

// Restores `backup` in memory and reads the result.  Returns the first difference, or "".
std::string check_restore(const Backup& backup, const NodeOptions& member);

// Returns how `entry` differs from what `backup` has at its position, or "".
std::string difference_from(const Backup& backup, const protocol_client::ReadEntry& entry);

}  // namespace holdfast::scenarios
