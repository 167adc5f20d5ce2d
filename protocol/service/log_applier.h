#pragma once

// Follows the log on every machine: applies its commands, and hands each other record to the part
// of Replicator that it concerns.

#include <cstddef>
#include <string>
#include <vector>

#include "protocol/service/snapshot_writer.h"

namespace holdfast::protocol_service {

class LogApplier {
 public:
  struct Uses {
    LogCursor& cursor;
    ServiceIdentity& identity;
    WatchedWorker& worker;
    CommandResults& results;
    AnswerComparison& comparison;
    LogSnapshots& snapshots;
    SnapshotSearch& search;
    ReportExchange& exchange;
    SnapshotWriter& writer;
    ChangeFeed& feed;
  };

  LogApplier(const ServiceSetup& setup, Uses uses)
      : setup_(setup),
        uses_(uses),
        logged_upto_(uses.cursor.ready_after().next()) {}

  // The loop of Replicator::run().  Requires: the service's object exists.
  [[noreturn]] void run();

 private:
  void follow(Follower::Batch batch);
  bool take_record(const ServiceRecord& record, const Entry& entry);
  bool take_end(const ServiceRecord& end);
  void apply(std::vector<Entry> commands, Position next);
  void log_lines(Position position, const std::vector<std::string>& lines);

  const ServiceSetup& setup_;
  const Uses uses_;
  // Lines from Command::log() are dropped for commands below this position, because those commands
  // have been applied before or were already in the log when this process started.
  Position logged_upto_;
  // The number of lines that the service has logged in the second that ends at `lines_until_`.
  std::size_t lines_ = 0;
  Instant lines_until_;
};

}  // namespace holdfast::protocol_service
