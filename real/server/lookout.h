#pragma once

// Looks at a member once a second, for its chronicle and its lines of progress.  That needs neither
// the disk nor the network, unless the member is behind.

#include "protocol/service/desk.h"

#include "real/member/member.h"
#include "real/server/chronicle.h"
#include "real/server/http_pages.h"
#include "real/server/progress_log.h"
#include "real/server/surveyor.h"

namespace holdfast::real {

class Lookout {
 public:
  // All outlive it.  `pages` show its chronicle.
  Lookout(Member& member, const Desk& desk, Journal& journal, Surveyor& surveyor, HttpPages& pages);
  ~Lookout();

  Lookout(const Lookout&) = delete;
  Lookout& operator=(const Lookout&) = delete;

 private:
  void look();

  Member& member_;
  const Desk& desk_;
  HttpPages& pages_;
  Chronicle chronicle_;
  ProgressLog progress_;
  Timer timer_;
};

}  // namespace holdfast::real
