#pragma once

// Refuses a request if the client's certificate is revoked, or lacks the role that the request
// needs (protocol/client/roles.h). This is the first thing that a member does with a request.  The
// roles in the machine's file and those in the log must both allow it.  A forwarded request is
// checked again by the coordinator.

#include <functional>
#include <optional>
#include <utility>

#include "protocol/client/messages.h"
#include "protocol/client/roles.h"
#include "protocol/link/journal.h"
#include "protocol/link/loop.h"
#include "protocol/replica/members.h"

namespace holdfast::protocol_service {

class Admission {
 public:
  using Reply = std::function<void(Response)>;

  // What the roles in the log need.
  struct Machine {
    // Null: those roles are not checked.
    const Members* members = nullptr;
    bool has_tls = false;
    // Returns true if the machine tells clients from members at all its ports from now on.
    std::function<bool()> identifies_clients;
    // Returns the key of the machine's own certificate, as in Peer::key.
    std::function<std::string()> own_key = {};
  };

  // `loop` and `journal` (the log of messages for operators) must outlive this object.
  Admission(Loop& loop, Journal& journal, std::optional<Roles> roles, Machine machine);

  // Returns the error for the client, or nothing if the request is allowed.  Fills in
  // Request::client, and may wrap `reply`, which the caller must then use for the response.
  std::optional<Failed> admit(Request& request, Reply& reply);

  bool log_has_roles() const;

  // True if the file has roles.
  bool has_roles() const { return roles_.has_value(); }

  // Replaces the roles, also for clients that are already connected.  Without roles, every client
  // may do everything.
  void set_roles(std::optional<Roles> roles) { roles_ = std::move(roles); }

 private:
  std::optional<Failed> refusal_of(const Request& request) const;
  std::optional<Failed> refusal_to_revoke(const Request& request) const;
  Reply with_digest(Reply reply) const;
  Reply checked_again(const Request& request, Reply reply) const;

  Loop& loop_;
  Journal& journal_;
  std::optional<Roles> roles_;
  const Machine machine_;
  Instant next_warning_;
};

}  // namespace holdfast::protocol_service
