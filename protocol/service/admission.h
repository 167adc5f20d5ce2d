#pragma once

// Refuses a request if the client lacks the role that the request needs (protocol/client/roles.h).
// This is the first thing that a member does with a request.  It must come before forwarding,
// because the coordinator sees a forwarded write as coming from a member, and members may do
// everything.

#include <functional>
#include <optional>
#include <utility>

#include "protocol/client/messages.h"
#include "protocol/client/roles.h"
#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_service {

class Admission {
 public:
  using Reply = std::function<void(Response)>;
  using Handle = std::function<void(Request, Reply)>;

  // `loop` and `journal` (the log of messages for operators) must outlive this object.  `next`
  // receives the requests that are allowed.
  Admission(Loop& loop, Journal& journal, std::optional<Roles> roles, Handle next);

  void handle(Request request, Reply reply);

  bool has_roles() const { return roles_.has_value(); }

  // Replaces the roles, also for clients that are already connected.  Without roles, every client
  // may do everything.
  void set_roles(std::optional<Roles> roles) { roles_ = std::move(roles); }

 private:
  Reply checked_again(const Request& request, Reply reply) const;

  Loop& loop_;
  Journal& journal_;
  std::optional<Roles> roles_;
  Handle next_;
  Instant next_warning_;
};

}  // namespace holdfast::protocol_service
