#pragma once

// The retry logic for one request to the coordinator (the leader), as a state machine without I/O.
// It decides which member to ask and for how long, whether to try again, and which error to report
// in the end.

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "protocol/client/dialer.h"
#include "protocol/client/request_traits.h"
#include "protocol/client/route.h"

namespace holdfast::protocol_client {

class WriteCall {
 public:
  // `route` must outlive this object.
  WriteCall(Route& route, const Request& request, Instant deadline);

  // Returns the timeout for an attempt that starts at the time `now` and goes to the member
  // Route::target() (route.h).
  Duration patience(Instant now) const;

  // An attempt outlasts patience() as long as bytes keep arriving from the member, but not beyond
  // the deadline of the whole call.
  WaitExtension extension() const { return {route_.options().silence, deadline_}; }

  // Reports a failed attempt.  Returns the time of the next attempt, or the call's final error.
  ClientResult<Instant> on_failure(Failed failed, Instant now, Random& random);

  // Call this when the next attempt is due.  Returns the call's final error if the deadline has
  // passed, or nullopt if the attempt should be made.
  std::optional<Failed> expired(Instant now) const;

  // True once the outcome of an attempt was unknown.
  bool may_have_written() const { return unknown_.has_value(); }

 private:
  Route& route_;
  const Instant deadline_;
  const RequestTraits::Repeat repeat_;
  std::size_t attempts_ = 0;
  std::optional<Failed> unknown_;
  // The most recent failure, kept to explain the call's final error.  It is not updated when a
  // connection attempt fails only because the call's deadline has passed.
  std::optional<Failed> reason_;
  std::map<NodeId, Failed> last_of_;
};

// Makes the attempts that a WriteCall allows for one query.  A question may keep a service busy for
// long or crash it, so a query that a machine may be working on is not taken to another one.
class QueryCall {
 public:
  // `dialer` must outlive this object.  `deadline` is that of the whole call.
  QueryCall(Dialer& dialer, Instant deadline, Duration silence)
      : dialer_(dialer),
        deadline_(deadline),
        extension_{silence, deadline} {}

  // Sends the query, which the machine must begin by `start_by` or else refuse.  If no reply has
  // come after half of that time, a status request with the id `request.id + 1` tests whether the
  // machine is alive.  If the machine answers it, the attempt waits for the query until the
  // deadline of the whole call.  After the error kUnknown, the caller must make no further attempt.
  ClientResult<Response> attempt(Channel& channel, Request request, Instant start_by);

  // True if the channel of the last attempt can take another request.
  bool may_keep_channel() const { return may_keep_channel_; }

 private:
  Dialer& dialer_;
  const Instant deadline_;
  const WaitExtension extension_;
  int ended_connections_ = 0;
  bool may_keep_channel_ = false;
};

}  // namespace holdfast::protocol_client
