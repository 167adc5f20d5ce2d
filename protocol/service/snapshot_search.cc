#include "protocol/service/snapshot_search.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_service {

void SnapshotSearch::begin(Position from) {
  searched_ = from;
  uses_.snapshots.drop_unfinished();
  uses_.cursor.begin_search(from);
}

void SnapshotSearch::pass_over(Position from) {
  HOLDFAST_REQUIRE(uses_.identity.is_too_old(), from);
  setup_.reach(Point::kVersionPassedOver);
  goal_ = Goal::kNewerVersion;
  begin(from);
}

bool SnapshotSearch::has_passed_over() const {
  return goal_ == Goal::kNewerVersion;
}

void SnapshotSearch::check_state() const {
  HOLDFAST_CHECK(goal_ == Goal::kAnySnapshot || uses_.cursor.is_searching());
  if (!uses_.cursor.is_searching()) return;
  HOLDFAST_CHECK(searched_ <= uses_.cursor.unread(), searched_, uses_.cursor.unread());
  // Only a search collects pieces, so it cannot finish a snapshot whose mark was applied before it.
  if (const auto& unfinished = uses_.snapshots.unfinished())
    HOLDFAST_CHECK(unfinished->mark >= uses_.cursor.applied(), unfinished->mark);
}

void SnapshotSearch::take(const Follower::Batch& batch) {
  HOLDFAST_REQUIRE(uses_.cursor.is_searching());
  read(batch);
  fail_if_too_old();
}

void SnapshotSearch::read(const Follower::Batch& batch) {
  for (const Entry& entry : batch.entries) {
    const ServiceRecord record = uses_.cursor.read(entry);
    if (record.is_first && uses_.snapshots.is_new_log() && !has_passed_over()) {
      // Release 0.4.0 has moved a log that was never truncated, so that log needs no snapshot.
      uses_.snapshots.note_first_entry(entry.position);
      return uses_.cursor.end_search(entry.position);
    }
    if (record.version != 0) uses_.identity.take(record, entry.position);
    if (uses_.snapshots.completes(record, entry.position)) {
      if (std::max(record.version, setup_.settings.first_version) >= setup_.info.oldest)
        return restore(record);
      goal_ = Goal::kNewerVersion;
    }
    collect(record, entry);
  }
  searched_ = batch.next;
}

// Gathers the pieces of the unfinished snapshot in ServiceWorkspace::incoming.
void SnapshotSearch::collect(const ServiceRecord& record, const Entry& entry) {
  const bool begins = record.kind == ServiceRecord::Kind::kMark;
  if (!begins && (record.kind != ServiceRecord::Kind::kPiece || !uses_.snapshots.unfinished()))
    return;
  const auto error = uses_.worker.run(
      ServiceCall::kSpool,
      [begins, owner = entry.bytes, piece = record.bytes](ServiceWorkspace& workspace) {
        if (begins) workspace.incoming = Spool(workspace.place);
        if (!begins) workspace.incoming.add(piece);
        return StateResult<std::pair<std::string, int>>(
            tl::in_place, workspace.incoming.error(), workspace.incoming.error_number());
      });
  const auto& [why, error_number] = *error;
  if (!why.empty())
    setup_.fail(why, "free space there or repair the disk, and start again", {}, error_number);
}

// Stops the member if the log's version of the service is older than this program supports.  A
// lagging machine cannot know whether the version is raised further on in the log.  So it stops
// only after it has read up to a read barrier, which covers everything chosen so far.
void SnapshotSearch::fail_if_too_old() {
  while (has_passed_over() && uses_.identity.is_too_old()) {
    if (barrier_ && *barrier_ < searched_) {
      setup_.fail(
          "the log has version " + std::to_string(uses_.identity.context().version) +
              " of the service, and this program supports versions from " +
              std::to_string(setup_.info.oldest) + " on",
          "start a program that supports both versions, and run `holdfast upgrade --finish`");
    }
    if (searched_ < setup_.reader().first_missing()) return;
    if (const auto upto = setup_.reader().barrier(setup_.settings.retry_interval);
        upto && !barrier_)
      barrier_ = *upto;
    setup_.host.scheduler().sleep_for(setup_.settings.check_interval);
  }
}

// Returns true if calling save() on the restored state gives the same values as the snapshot has.
// The test is skipped for a class without `info`, because such a class has no versions, and its
// save() may have changed in an upgrade.
bool SnapshotSearch::saves_as(const ServiceRecord& end) {
  return !setup_.has_info || end.state == 0 || end.state == uses_.worker.hash_state();
}

void SnapshotSearch::restore(const ServiceRecord& end) {
  const Position mark = uses_.snapshots.unfinished()->mark;
  uses_.identity.restore(end);
  WatchedWorker::Restored restored = uses_.worker.restore(mark);
  uses_.feed.restore(std::move(restored.events), restored.last_command);
  const bool is_same = saves_as(end);
  uses_.snapshots.adopt();
  uses_.comparison.restore(end);
  if (!is_same)
    uses_.comparison.note_difference({end.mark, end.mark}, "the snapshot that it has restored");
  goal_ = Goal::kAnySnapshot;
  uses_.cursor.postpone_readiness();
  uses_.cursor.end_search(mark);
  setup_.surroundings.changed();
  setup_.host.note("restored the snapshot at position " + std::to_string(mark.value));
  setup_.say(Level::kInfo,
             "snapshot_restored",
             {{"position", std::to_string(mark.value)}, {"bytes", std::to_string(end.size)}});
}

}  // namespace holdfast::protocol_service
