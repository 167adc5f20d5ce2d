#pragma once

// Samples a member's status once a second and passes it to RecentEvents (the history on the status
// page), ProgressLog (the log lines about catching up) and ContactLog.  It uses neither the disk
// nor the network, except that it asks the other members how far their logs reach while this member
// is behind.

#include "protocol/server/dispatcher.h"

#include "real/daemon/contact_log.h"
#include "real/daemon/http_pages.h"
#include "real/daemon/progress_log.h"
#include "real/daemon/recent_events.h"
#include "real/daemon/surveyor.h"
#include "real/member/member.h"

namespace holdfast::real {

class StatusPoller {
 public:
  // All arguments must outlive the poller.  The poller makes `pages` show its recent events.
  StatusPoller(Member& member,
               const Dispatcher& dispatcher,
               Journal& journal,
               Surveyor& surveyor,
               HttpPages& pages);
  ~StatusPoller();

  StatusPoller(const StatusPoller&) = delete;
  StatusPoller& operator=(const StatusPoller&) = delete;

 private:
  void look();

  Member& member_;
  const Dispatcher& dispatcher_;
  HttpPages& pages_;
  RecentEvents recent_events_;
  ProgressLog progress_;
  ContactLog contact_;
  Timer timer_;
};

}  // namespace holdfast::real
