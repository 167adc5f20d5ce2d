#pragma once

// Looks for a whole snapshot in the log, and restores it.  A machine does so if the commands that
// it needs are truncated or too old for its program, or if its state differs from a snapshot.

#include <cstdint>
#include <optional>

#include "protocol/service/change_feed.h"
#include "protocol/service/log_snapshots.h"
#include "protocol/service/watched_worker.h"

namespace holdfast::protocol_service {

// Only the fiber of Replicator::run() changes this object.
class SnapshotSearch {
 public:
  struct Uses {
    LogCursor& cursor;
    ServiceIdentity& identity;
    WatchedWorker& worker;
    AnswerComparison& comparison;
    LogSnapshots& snapshots;
    ChangeFeed& feed;
  };

  SnapshotSearch(const ServiceSetup& setup, Uses uses) : setup_(setup), uses_(uses) {}

  // Begins a search at `from`, or moves the present search there.
  void begin(Position from);

  // Like begin(), because the entry at `from` has an older version than this program supports.
  void pass_over(Position from);

  // Reads the next batch, and ends the search if the batch completes a snapshot.  Stops the member
  // if the log's version is too old for good.  Requires: LogCursor::is_searching().
  void take(const Follower::Batch& batch);

  // The present or last search has found no snapshot below this position.
  Position searched() const { return searched_; }

  // True if the present search has left out commands or a snapshot because of their version.
  bool has_passed_over() const;

  void check_state() const;

 private:
  enum class Goal : std::uint8_t { kAnySnapshot, kNewerVersion };

  void read(const Follower::Batch& batch);
  void collect(const ServiceRecord& record, const Entry& entry);
  void fail_if_too_old();
  bool saves_as(const ServiceRecord& end);
  void restore(const ServiceRecord& end);

  const ServiceSetup& setup_;
  const Uses uses_;
  Goal goal_ = Goal::kAnySnapshot;
  Position searched_;
  // The result of a read barrier after the goal became kNewerVersion.  See fail_if_too_old().
  std::optional<Position> barrier_;
};

}  // namespace holdfast::protocol_service
