#pragma once

// The first thing that a member does with a request: it refuses what the client has no role for
// (protocol/client/roles.h).  This comes before forwarding, since the coordinator sees a forwarded
// write as a member's.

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

  // `loop` and `journal` outlive it.  `next` gets the requests that are allowed.
  Admission(Loop& loop, Journal& journal, std::optional<Roles> roles, Handle next);

  void handle(Request request, Reply reply);

  bool has_roles() const { return roles_.has_value(); }

  // Also for connections that stand.  None: every client may do everything.
  void set_roles(std::optional<Roles> roles) { roles_ = std::move(roles); }

 private:
  Loop& loop_;
  Journal& journal_;
  std::optional<Roles> roles_;
  Handle next_;
  Instant next_warning_;
};

}  // namespace holdfast::protocol_service
