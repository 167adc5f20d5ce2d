#pragma once

// The coordinator's right to append records for a service, and the records that give the service
// its name and version.

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/service/snapshot_search.h"

namespace holdfast::protocol_service {

class ServiceLead {
 public:
  ServiceLead(const ServiceSetup& setup, LogCursor& cursor, const SnapshotSearch& search)
      : setup_(setup),
        cursor_(cursor),
        search_(search) {}

  // Waits until all entries of earlier coordinators are applied, so that the next entry that begins
  // a snapshot (a mark) is this member's own.  Stops the member if the log lacks the snapshot that
  // it needs for that.
  void take_over();

  void step_down() { stage_ = Stage::kNotTakenOver; }

  bool has_taken_over() const { return stage_ == Stage::kTakenOver; }

  bool may_lead() const { return has_taken_over() && setup_.coordinates(); }

  // Returns the position of the record, or nullopt if the append has failed.
  std::optional<Position> append(Log::Writer& writer, const ServiceRecord& record);

  // Returns true once this machine has applied the record, or false if the append has failed.
  bool append_and_apply(const ServiceRecord& record);

 private:
  enum class Stage : std::uint8_t { kNotTakenOver, kTakenOver };

  const ServiceSetup& setup_;
  LogCursor& cursor_;
  const SnapshotSearch& search_;
  Stage stage_ = Stage::kNotTakenOver;
};

// Appends kIdentity records, when the members' reports show that their programs allow it.
class IdentityWriter {
 public:
  struct Uses {
    LogCursor& cursor;
    const ServiceIdentity& identity;
    const AnswerComparison& comparison;
    const LogSnapshots& snapshots;
    const SnapshotSearch& search;
    const ServiceReports& reports;
    ServiceLead& lead;
  };

  IdentityWriter(const ServiceSetup& setup, Uses uses) : setup_(setup), uses_(uses) {}

  // Appends the log's first kIdentity record, once a quorum runs this service.  A new log gets the
  // newest version that all these members support.  A log that already has commands keeps their
  // version, because a higher one would rule out going back to the older program.
  void append_first();

  // Returns nullopt once the log has at least `version`, or the reason why it has not.
  std::optional<Failed> raise_version(std::uint32_t version, Instant deadline);

  // Tells for which name or version the service waits, or returns "".
  std::string trouble() const;

 private:
  const ServiceSetup& setup_;
  const Uses uses_;
};

}  // namespace holdfast::protocol_service
