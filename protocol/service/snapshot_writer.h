#pragma once

// At the coordinator: decides when a snapshot is due, writes it into the log, and truncates the
// log.
//
// Two fibers take part.  The one in write() appends a mark, and waits.  The fiber of
// Replicator::run() reaches that mark and calls save().  The first fiber then awaits the members'
// votes, and appends the pieces and the end record.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "protocol/service/report_exchange.h"

namespace holdfast::protocol_service {

class SnapshotWriter {
 public:
  struct Uses {
    LogCursor& cursor;
    const ServiceIdentity& identity;
    WatchedWorker& worker;
    AnswerComparison& comparison;
    SnapshotPause& pause;
    LogSnapshots& snapshots;
    const ServiceReports& reports;
    ServiceLead& lead;
    const ReportExchange& exchange;
    const ChangeFeed& feed;
  };

  SnapshotWriter(const ServiceSetup& setup, Uses uses) : setup_(setup), uses_(uses) {}

  // Writes snapshots and truncates the log whenever that is due, until the fiber is cancelled.
  [[noreturn]] void run();

  // Both return false if they have failed.  write() also fails while another call of it runs.
  bool write();
  bool truncate();

  // Has run() write the snapshot that an operator asks for, or returns the reason why there is none
  // by the deadline.  `trouble` supplies that reason if the service is suspended.
  std::optional<Failed> administer(const ServiceRequest& request,
                                   Instant deadline,
                                   const std::function<std::string()>& trouble);

  // True if an operator has declared this member's state right, and waits for its snapshot.
  bool is_accepted() const { return is_wanted() && wanted_->is_accepted; }

  // True if save() must be called at the next mark.
  bool awaits_state() const { return is_writing() && !saved_; }

  // Saves the service's state for the unfinished snapshot.  Requires: awaits_state().
  void save();

  // Frees the saved state once write() has ended.  write() cannot do that itself, because its fiber
  // cannot wait for the worker after it was cancelled.
  void free_spool();

  void check_state() const;

  // These three are for the model checker.
  bool is_writing() const { return stage_ == Stage::kWriting; }

  bool has_spooled() const { return outgoing_ == Outgoing::kFilled; }

  std::optional<LogSnapshot> saved_snapshot() const {
    return saved_ ? std::optional(saved_->snapshot) : std::nullopt;
  }

 private:
  enum class Stage : std::uint8_t { kIdle, kWriting };
  // The state of ServiceWorkspace::outgoing.
  enum class Outgoing : std::uint8_t { kEmpty, kFilled };

  // Why a snapshot was not written.
  struct Setback {
    std::string why;
    std::uint64_t missing_bytes = 0;
    bool lacks_votes = false;
    // True if the next attempt will probably fail too.
    bool is_lasting = false;
  };

  // A snapshot in ServiceWorkspace::outgoing.
  struct Saved {
    LogSnapshot snapshot;
    std::size_t pieces = 0;
    std::optional<Setback> setback = {};
  };

  // An operator's request for a snapshot whose mark lies above `after`.
  struct Wanted {
    Position after;
    // True if the operator has declared this member's state right.  The snapshot is then written
    // even if suspended members disagree.
    bool is_accepted = false;
    Instant until;
    // ServiceRequest::discards_from.  If it equals first_unagreed(), an accepted snapshot needs the
    // agreement of no other member.
    std::optional<Position> discards_from = {};
  };

  Position first_unagreed() const {
    return uses_.comparison.first_unagreed(uses_.cursor.applied());
  }

  bool is_wanted() const;
  bool is_due() const;
  std::string refusal_of_accepting() const;
  std::optional<Setback> await_votes(const LogSnapshot& snapshot);
  std::optional<Setback> lack_of_room_at_quorum(std::uint64_t bytes) const;
  std::optional<Setback> append_pieces(Log::Writer& writer, const Saved& saved);
  ServiceRecord end_of(const LogSnapshot& snapshot) const;
  void note_setback(const Setback& setback, const Saved& saved);

  const ServiceSetup& setup_;
  const Uses uses_;
  Stage stage_ = Stage::kIdle;
  // These two are no part of `stage_`, because save() goes on when write() is cancelled.
  Outgoing outgoing_ = Outgoing::kEmpty;
  std::optional<Saved> saved_;
  std::optional<Wanted> wanted_;
};

}  // namespace holdfast::protocol_service
