#pragma once

// Sends this member's reports (reports.h), takes those of the others, and acts on their votes.

#include <optional>
#include <string>
#include <string_view>

#include "protocol/service/outage_watch.h"

namespace holdfast::protocol_service {

class ReportExchange {
 public:
  struct Uses {
    LogCursor& cursor;
    const ServiceIdentity& identity;
    AnswerComparison& comparison;
    const LogSnapshots& snapshots;
    ServiceReports& reports;
    ServiceLead& lead;
    OutageWatch& outages;
  };

  ReportExchange(const ServiceSetup& setup, Uses uses) : setup_(setup), uses_(uses) {}

  // The body of a fiber, which sends reports and counts the votes.  Stops the member if a quorum
  // runs another service.
  [[noreturn]] void run();

  ServiceReport own_report() const;

  // Sends a report now, unless this machine is a listener or is still starting.
  void send();

  // Ignores bytes that are no report.  Never waits.
  void take(NodeId member, std::string_view bytes);

  // At the coordinator: appends a check if one is due, and a quorum has agreed on the last one.
  void append_check();

 private:
  bool has_vote() const;
  std::optional<std::string> name_of_others() const;
  ServiceReports::Result votes_on_check() const;
  void count_votes();

  const ServiceSetup& setup_;
  const Uses uses_;
  Instant next_check_;
};

}  // namespace holdfast::protocol_service
