#pragma once

// A backup in memory, and what a restore must make of it.

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/client/backup.h"
#include "protocol/model/events.h"
#include "protocol/model/replica_store.h"
#include "protocol/replica/options.h"

namespace holdfast::scenarios {

struct Backup {
  protocol_client::BackupRange range;
  std::vector<protocol_client::ReadEntry> entries;
};

// The cluster from which a backup was taken went on to use this many positions after the backup's
// end.
inline constexpr std::uint64_t kLostPositions = 50;

// Draws the backup of a log that no run has written.  It has `entries` entries from `begin` on,
// some with keys and some with times below `now_ms`, and may have limits, holds and the gap of an
// earlier restore.
Backup draw_backup(std::uint64_t seed, Position begin, std::int64_t entries, std::uint64_t now_ms);

// The limits and holds that the manual promises for a cluster restored from `backup`.
Retention promised_retention(const protocol_client::BackupRange& backup);

// The gaps of a cluster that is restored from `backup`.
RestoreGaps promised_gaps(const protocol_client::BackupRange& backup);

// In a restored log, members store entries under other numbers (slots) than the positions that
// clients see (protocol/model/restore_gaps.h).  The judges work with slots, so this function
// returns the words of an event with each position replaced by its slot.
std::vector<std::uint64_t> with_slots(const RestoreGaps& gaps,
                                      EventKind kind,
                                      std::vector<std::uint64_t> words);

// Runs the code of `holdfast restore`.  Requires: `store` is open and empty, and does not fail.
void restore(const Backup& backup, const NodeOptions& member, ReplicaStore& store);

// Restores `backup` in memory and reads the result.  Returns the first difference, or "".
std::string check_restore(const Backup& backup, const NodeOptions& member);

// Returns how `entry` differs from what `backup` has at its position, or "".
std::string difference_from(const Backup& backup, const protocol_client::ReadEntry& entry);

}  // namespace holdfast::scenarios
