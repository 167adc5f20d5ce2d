#pragma once

// Requests a change of the members, repeats the request where that is safe, and waits until the
// change is complete.  The commands `holdfast member` and `holdfast upgrade --finish` run this
// code, and so does the simulator's operator.

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

struct ChangeControl {
  // How long the change may wait for the same thing before the call gives up.
  Duration timeout;
  // The time between two looks at a change that is under way.
  Duration poll_interval = Duration::milliseconds(200);
  // The timeout of each request.  It is short, so that an interrupted call soon has its last reply.
  Duration request_timeout = Duration::seconds(3);
  // Called with what the change waits for, whenever that differs from the time before.
  std::function<void(const std::string&)> report;
  // Returns true if the call should stop waiting.  A request that was sent is still awaited.
  std::function<bool()> is_interrupted;
  // If this is above `request_timeout`, the timeout of a request doubles, up to this limit, each
  // time that a request fails because a machine has not answered yet.  Distant machines need that:
  // a member spends up to 16 round trips on checking each new or moved machine, and starts these
  // checks over with each request.
  Duration request_timeout_max{};
};

// The value of ChangeControl::request_timeout_max in the program `holdfast`.
inline constexpr Duration kDistantRequestTimeout = Duration::seconds(24);

// Measures how long a change has waited for the same thing, and gives each request the time that
// remains of ChangeControl::timeout.
class ChangeWait {
 public:
  // The wait begins now.  The references must outlive this object.
  ChangeWait(Dialer& dialer, const ChangeControl& control) : dialer_(dialer), control_(control) {
    restart();
  }

  void restart() { end_ = dialer_.now() + control_.timeout; }

  // Zero or less once the wait is over.
  Duration left() const { return end_ - dialer_.now(); }

  bool is_over() const { return left() <= Duration(); }

  // The timeout of the next request.  The last request also gets enough time for a reply, because
  // without a reply the outcome of a change is unknown.
  Duration request_timeout() const {
    return std::min(std::max(control_.request_timeout, raised_),
                    std::max(left(), control_.poll_interval * 2));
  }

  // Gives later requests more time, if that may cure `failed`.
  void adapt_to(const Failed& failed);

  // Sleeps until the next look is due.
  void pause() { dialer_.sleep_until(std::min(dialer_.now() + control_.poll_interval, end_)); }

 private:
  Dialer& dialer_;
  const ChangeControl& control_;
  Instant end_;
  Duration raised_;
};

// Returns a member list that has the requested state.  `seen` is the list on which the caller has
// based the request.  After the error kUnknown the members may have changed, or may still change;
// after any other error nothing was changed.
ClientResult<ListOfMembers> change_and_wait(ClusterClient& client,
                                            ChangeMembersRequest request,
                                            ListOfMembers seen,
                                            const ChangeControl& control);

// Returns the ids of `members`, separated by commas.  A machine without an id is named by its
// address.
std::string names_of(const std::vector<ListedClient>& members);

}  // namespace holdfast::protocol_client
