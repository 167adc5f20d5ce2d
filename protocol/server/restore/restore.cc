#include "protocol/server/restore/restore.h"

#include <algorithm>

#include "protocol/env/lowered_limits.h"

#include "protocol/node.h"
#include "protocol/server/wanted_retention.h"

namespace holdfast::protocol_service {
namespace {

constexpr Ballot kRestoredBallot{1};
// A batch is written to the directory when it reaches one of these two limits.
constexpr std::size_t kRestoredBatchBytes = 1 << 20;
constexpr std::size_t kRestoredBatchRecords = 4096;

// A backup with access data (clients' roles, or who changed a setting) needs format 3 even if it
// names an older one, because the upgrade may have been finished while the backup read the
// settings.
std::uint32_t format_of(const BackupRange& backup) {
  if (!backup.access.revoked.empty()) return std::max(backup.format, kFormat4);
  return backup.access == Access() ? backup.format : std::max(backup.format, kFormat3);
}

// Returns the restored log's first member list, which also stores the retention settings.  It has
// no addresses, so that all members compute the same list whatever their configurations say.  Its
// version is 2, as after two changes: finishing an upgrade, and setting the retention.
MemberListPtr first_list(const BackupRange& backup, const NodeOptions& member) {
  MemberList list = Members(member.membership).describe();
  list.retention = retention_after_restore(backup);
  list.format = format_of(backup);
  list.access = backup.access;
  // A restore adds a hold, a claim that prevents truncation.  That hold gets an owner, so that no
  // reader can release it and let the age limit empty the log.
  if (!list.access.roles.empty() && std::ranges::count(list.retention.holds, restored_hold()) != 0)
    list.access.owners.try_emplace(restored_hold().name, "(the restore)");
  if (list.retention == Retention() && list.format == kFormat2) return {};
  list.version = 2;
  list.retention_changes = 1;
  return MemberListPtr(std::move(list));
}

}  // namespace

Retention retention_after_restore(const BackupRange& backup) {
  Retention retention = backup.retention.value_or(Retention());
  // No hold (a reader's claim against truncation) may start beyond the backup's end, because the
  // new cluster gives those positions to other entries.
  for (Retention::Hold& hold : retention.holds)
    hold.from = std::min(hold.from, backup.end.next());
  const Retention::Hold guard = restored_hold();
  if (retention.age_ms == 0 || std::ranges::count(retention.holds, guard) != 0) return retention;
  const RetentionRequest request{.purpose = RetentionRequest::Purpose::kHold, .hold = guard};
  const bool is_taken =
      std::ranges::count(retention.holds, guard.name, &Retention::Hold::name) != 0;
  if (is_taken || !apply(request, retention).empty()) retention.age_ms = 0;
  return retention;
}

StoreResult<void> BackupRestorer::add(const ReadEntry& entry) {
  if (auto filled = fill_below(entry.position); !filled) return filled;
  Value value = Value::append(entry.bytes, entry.key);
  const bool is_unsure = entry.is_time_unsure && format_of(backup_) >= kFormat3;
  if (stamp_ || entry.time_ms != 0)
    stamp_ = stamp_.next(entry.time_ms, value.size(), is_unsure ? entry.position : Position{});
  value.stamp = stamp_;
  return put(entry.position, std::move(value));
}

StoreResult<void> BackupRestorer::finish(const NodeOptions& member, std::uint32_t random) {
  if (auto filled = fill_below(backup_.end.next()); !filled) return filled;
  if (auto flushed = flush(); !flushed) return flushed;
  WriteBatch initial = initial_batch(member, backup_.begin);
  initial.metadata->promised = kRestoredBallot;
  initial.metadata->list = first_list(backup_, member);
  if (format_of(backup_) >= kFormat3)
    initial.metadata->founding = {member.self, random, member.membership.founders().quorum()};
  return store_.write(initial);
}

StoreResult<void> BackupRestorer::fill_below(Position position) {
  while (next_ < position)
    if (auto done = put(next_, Value::nop()); !done) return done;
  return {};
}

StoreResult<void> BackupRestorer::put(Position position, Value value) {
  bytes_ += value.size();
  batch_.actions.push_back({.position = position,
                            .promised = kRestoredBallot,
                            .performed = kRestoredBallot,
                            .learned = true,
                            .value = std::move(value)});
  next_ = position.next();
  if (bytes_ < lowered(Limit::kRestoredBytes, kRestoredBatchBytes) &&
      batch_.actions.size() < lowered(Limit::kRestoredRecords, kRestoredBatchRecords))
    return {};
  return flush();
}

StoreResult<void> BackupRestorer::flush() {
  if (batch_.empty()) return {};
  bytes_ = 0;
  // If the backup needs log format 3, the first batch records that format, so that the store packs
  // consecutive entries into one record.  This metadata does not make the member vote; finish()
  // does.
  if (batch_.actions.front().position == backup_.begin && format_of(backup_) >= kFormat3)
    batch_.metadata.emplace().confirmed_format = format_of(backup_);
  return store_.write(std::exchange(batch_, {}));
}

}  // namespace holdfast::protocol_service
