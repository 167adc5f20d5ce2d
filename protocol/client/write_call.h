#pragma once

// One request to the coordinator, as a state machine without I/O: whom to ask and for how long,
// whether to try again, and what to report in the end.

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "protocol/client/route.h"

namespace holdfast::protocol_client {

class WriteCall {
 public:
  // `route` outlives it.
  WriteCall(Route& route, const Request& request, Instant deadline);

  // How long to wait for the route's target, if it is asked now.
  Duration patience(Instant now) const;

  // That attempt failed.  When to make the next one, or the result of the call.
  ClientResult<Instant> on_failure(Failed failed, Instant now, Random& random);

  // Once it is time for the next attempt: the result of the call, if its time is up.
  std::optional<Failed> expired(Instant now) const;

 private:
  Route& route_;
  const Instant deadline_;
  // It may be sent again although its outcome is unknown.
  const bool keyed_;
  const bool is_retention_;
  std::size_t attempts_ = 0;
  std::optional<Failed> unknown_;
  // The last failure that had a reason of its own.
  std::optional<Failed> reason_;
  std::map<NodeId, std::string> last_of_;
};

}  // namespace holdfast::protocol_client
