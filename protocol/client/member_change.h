#pragma once

// Requests a change of the members, repeats the request where that is safe, and waits until the
// change is complete.  The commands `holdfast member` and `holdfast upgrade --finish` run this
// code, and so does the simulator's operator.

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
