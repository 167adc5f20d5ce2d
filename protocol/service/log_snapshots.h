#pragma once

// What a machine knows about the snapshots in its log.  A snapshot is stored as a mark, pieces and
// an end record.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "protocol/service/answer_comparison.h"

namespace holdfast::protocol_service {

// A snapshot in the log, as far as this machine has read it.
struct LogSnapshot {
  Position mark = {};
  PieceSum sum = {};
  // This machine's digests, count of command bytes and context at the snapshot's mark.  The
  // context is unset if the log had not named the service yet (kIdentity).
  ServiceVote vote = {};
  std::uint64_t command_bytes = 0;
  std::optional<ServiceContext> context = {};
};

// The pause after an attempt at a snapshot that was not completed.  Every machine keeps it, so that
// it outlasts a change of the coordinator.
class SnapshotPause {
 public:
  // Why an attempt of this member has failed.
  struct Cause {
    // If the attempt failed for lack of disk space, `needed_bytes` is the total space that it
    // needed.  Otherwise `why` has the reason.
    std::uint64_t needed_bytes = 0;
    std::string why = {};
    bool lacks_votes = false;
    // True if the next attempt will probably fail too.
    bool is_lasting = false;
  };

  explicit SnapshotPause(const ServiceSetup& setup) : setup_(setup) {}

  // The pause counts from the last sign of an attempt, by any coordinator.
  void note_attempt() { attempted_at_ = setup_.now(); }

  void note_failure(Cause cause);
  void note_success();

  // Commands wait while the state is saved, so the pause doubles as long as the last snapshot would
  // still not fit on the disk, or lacked votes.  Attempts never stop, because the state may have
  // shrunk.
  bool is_pausing() const;

  bool lacks_votes() const { return last_.lacks_votes; }

  std::string trouble() const;

 private:
  const ServiceSetup& setup_;
  std::optional<Instant> attempted_at_;
  // This member's failed attempts since the latest whole snapshot.
  std::int64_t failures_ = 0;
  Cause last_;
};

// Only the fiber of Replicator::run() changes this object.
class LogSnapshots {
 public:
  LogSnapshots(const ServiceSetup& setup,
               const ServiceIdentity& identity,
               AnswerComparison& comparison,
               SnapshotPause& pause)
      : setup_(setup),
        identity_(identity),
        comparison_(comparison),
        pause_(pause) {}

  // The latest whole snapshot.  Its mark is 0 if there is none.
  const LogSnapshot& latest() const { return latest_; }

  // The snapshot that is being read.
  const std::optional<LogSnapshot>& unfinished() const { return unfinished_; }

  // Adds `record` to the unfinished snapshot, and returns true if that snapshot is now complete.  A
  // mark begins a new one.
  bool completes(const ServiceRecord& record, Position position);

  // These three require an unfinished snapshot.  The first two add the hash of this machine's state
  // to its vote, and adopt() makes it the latest one.
  void note_state(std::uint64_t hash);
  void note_saved(const LogSnapshot& saved);
  void adopt();

  void drop_unfinished() { unfinished_.reset(); }

  // Counts a command that this process applies.  Their total size decides when a snapshot is due.
  void add_command(const Entry& entry);

  std::uint64_t command_bytes() const { return command_bytes_; }

  // Notes the position of the service's very first entry, if a restore has moved it.
  void note_first_entry(Position position) { first_ = position; }

  // The log must keep this position and all later ones.
  Position needs_from() const { return std::max(latest_.mark, first_); }

  // True if the log is truncated past needs_from(), so that the state exists only in memory.
  bool is_lost() const { return setup_.reader().beginning() > needs_from(); }

  // True if the service has met no command, no name and no snapshot yet.
  bool is_new_log() const;

  // A new log takes no commands until it has a kIdentity record, so that every command is applied
  // with a version that the log names.
  bool awaits_identity() const { return setup_.settings.is_automatic && is_new_log(); }

  void check_state() const;

 private:
  const ServiceSetup& setup_;
  const ServiceIdentity& identity_;
  AnswerComparison& comparison_;
  SnapshotPause& pause_;
  LogSnapshot latest_;
  std::optional<LogSnapshot> unfinished_;
  std::uint64_t command_bytes_ = 0;
  Position first_;
};

}  // namespace holdfast::protocol_service
