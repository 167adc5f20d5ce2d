#include "protocol/server/restore/restore.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/node.h"
#include "protocol/server/wanted_retention.h"

namespace holdfast::protocol_server {
namespace {

constexpr Ballot kRestoredBallot{1};
// A batch is written to the directory when it reaches one of these two limits.
constexpr std::size_t kRestoredBatchBytes = 1 << 20;
constexpr std::size_t kRestoredBatchRecords = 4096;

RestoreGaps gaps_after_restore(const BackupRange& backup, Position resume) {
  RestoreGaps gaps = backup.gaps.below(backup.end);
  gaps.add({backup.end.next(), resume.previous()});
  return gaps;
}

// Returns the restored log's first member list, which also stores the retention settings.  It has
// no addresses, so that all members compute the same list whatever their configurations say.  Its
// version is 2, as after two changes: finishing an upgrade, and setting the retention.
MemberListPtr first_list(const BackupRange& backup,
                         const RestoreGaps& gaps,
                         const NodeOptions& member) {
  MemberList list = Members(member.membership).describe();
  list.retention = retention_after_restore(backup);
  list.format = kNewestFormat;
  list.gaps = gaps;
  list.access = backup.access;
  // A restore adds a hold, a claim that prevents truncation.  That hold gets an owner, so that no
  // reader can remove it and thereby let the age limit empty the log.
  if (!list.access.roles.empty() && std::ranges::count(list.retention.holds, restored_hold()) != 0)
    list.access.owners.try_emplace(restored_hold().name, "(the restore)");
  list.version = 2;
  list.retention_changes = 1;
  return MemberListPtr(std::move(list));
}

}  // namespace

Retention retention_after_restore(const BackupRange& backup) {
  Retention retention = backup.retention.value_or(Retention());
  // A hold (a reader's claim against truncation) must not start among the positions that the
  // restore has lost.  Such a hold is moved to just after the backup's end, so that it keeps all
  // new entries, of which its reader has seen none.
  for (Retention::Hold& hold : retention.holds)
    hold.from = std::min(hold.from, backup.end.next());
  const Retention::Hold guard = restored_hold();
  if (retention.age_ms == 0 || std::ranges::count(retention.holds, guard) != 0) return retention;
  const RetentionRequest request{.purpose = RetentionRequest::Purpose::kHold, .hold = guard};
  const bool is_taken =
      std::ranges::count(retention.holds, guard.name, &Retention::Hold::name) != 0;
  if (is_taken || apply(request, retention)) retention.age_ms = 0;
  return retention;
}

Position resume_position(Position end, std::uint64_t taken_seconds, std::uint64_t ticks) {
  constexpr std::uint64_t kSecondsMax = std::uint64_t{1} << 33;
  constexpr std::uint64_t kMargin = std::uint64_t{1} << 40;
  const std::uint64_t taken = std::min(taken_seconds, kSecondsMax) * kRestoreTicksPerSecond;
  const std::uint64_t by_clock =
      std::max(std::max(ticks, taken) * kPositionsPerRestoreTick, 2 * RestoreGaps::kSlotMin.value);
  if (end.next().value < by_clock) return {by_clock};
  // The position computed from the clock is not above the backup's end, so a clock was wrong at
  // this restore or at an earlier one.  The result then builds on the backup's end.  The age of the
  // backup is added, so that a later restore of the same backup resumes at a higher position.
  const std::uint64_t age = ticks - std::min(ticks, taken);
  return {(end.value / kPositionsPerRestoreTick + age) * kPositionsPerRestoreTick + kMargin};
}

BackupRestorer::BackupRestorer(ReplicaStore& store, BackupRange backup, Position resume)
    : store_(store),
      backup_(std::move(backup)),
      gaps_(gaps_after_restore(backup_, resume)),
      first_(gaps_.slot_of(backup_.begin)),
      next_(first_) {}

StoreResult<void> BackupRestorer::add(const ReadEntry& entry) {
  const Position slot = gaps_.slot_of(entry.position);
  if (auto filled = fill_below(slot); !filled) return filled;
  Value value = Value::append(entry.bytes, entry.key);
  if (stamp_ || entry.time_ms != 0)
    stamp_ = stamp_.next(entry.time_ms, value.size(), entry.is_time_unsure ? slot : Position{});
  value.stamp = stamp_;
  return put(slot, std::move(value));
}

StoreResult<void> BackupRestorer::finish(const NodeOptions& member, std::uint32_t random) {
  if (auto filled = fill_below(gaps_.slot_of(backup_.end).next()); !filled) return filled;
  if (auto flushed = flush(); !flushed) return flushed;
  WriteBatch initial = initial_batch(member, first_);
  initial.metadata->promised = kRestoredBallot;
  initial.metadata->list = first_list(backup_, gaps_, member);
  initial.metadata->founding = {member.self, random, member.membership.founders().quorum()};
  return store_.write(initial);
}

StoreResult<void> BackupRestorer::fill_below(Position slot) {
  while (next_ < slot)
    if (auto done = put(next_, Value::nop()); !done) return done;
  return {};
}

StoreResult<void> BackupRestorer::put(Position slot, Value value) {
  HOLDFAST_CHECK(!batch_.empty() || bytes_ == 0, bytes_);
  bytes_ += value.size();
  batch_.actions.emplace_back(Action{.position = slot,
                                     .promised = kRestoredBallot,
                                     .performed = kRestoredBallot,
                                     .learned = true,
                                     .value = std::move(value)});
  next_ = slot.next();
  if (bytes_ < lowered(Limit::kRestoredBytes, kRestoredBatchBytes) &&
      batch_.actions.size() < lowered(Limit::kRestoredRecords, kRestoredBatchRecords))
    return {};
  return flush();
}

StoreResult<void> BackupRestorer::flush() {
  if (batch_.empty()) return {};
  bytes_ = 0;
  // The first batch records the format, so that the store packs consecutive entries into one
  // record.  This metadata does not make the member vote; finish() does.
  if (batch_.actions.front().first.position == first_)
    batch_.metadata.emplace().confirmed_format = kNewestFormat;
  return store_.write(std::exchange(batch_, {}));
}

}  // namespace holdfast::protocol_server
