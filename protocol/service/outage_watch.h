#pragma once

// Notices that the service has not worked for a while, and records that in the log (kResume) before
// the next command.  Outages are measured in the log's time, by which a service also lets its
// leases expire.  So a clock that jumps ahead counts as an outage too.

#include <cstdint>

#include "protocol/service/service_lead.h"

namespace holdfast::protocol_service {

class OutageWatch {
 public:
  struct Uses {
    LogCursor& cursor;
    const ServiceIdentity& identity;
    const WatchedWorker& worker;
    const AnswerComparison& comparison;
    const ServiceReports& reports;
    ServiceLead& lead;
  };

  OutageWatch(const ServiceSetup& setup, Uses uses) : setup_(setup), uses_(uses) {}

  // Call this several times within ReplicatorSettings::outage.  If this member leads and the
  // service works, it notes the time, and counts an outage if the last such time is too long ago.
  void note_working();

  // The value for ServiceReport::worked_ms, and its counterpart for another member's report.
  std::uint64_t reported_ms() const { return unrecorded_ == 0 ? worked_ms_ : 0; }

  void take_report(const ServiceReport& report);

  // True if a command with this time would follow an outage that the log does not record.
  bool needs_resume_before(EntryTime time) const {
    return unrecorded_ != 0 || follows_outage(time);
  }

  // Appends one kResume record for all outages so far, if there are any.
  void append_resume();

 private:
  bool follows_outage(EntryTime time) const;

  const ServiceSetup& setup_;
  const Uses uses_;
  // The log's time at which the service was last known to work, and the number of earlier outages
  // that this member has yet to record in the log.
  std::uint64_t worked_ms_ = 0;
  std::uint64_t unrecorded_ = 0;
};

}  // namespace holdfast::protocol_service
