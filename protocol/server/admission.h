#pragma once

// Refuses a request if the client's certificate is revoked, or lacks the role that the request
// needs (protocol/client/roles.h).  This is the first thing that a member does with a request.  A
// forwarded request is checked again by the coordinator.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "protocol/client/messages.h"
#include "protocol/client/roles.h"
#include "protocol/link/journal.h"
#include "protocol/link/loop.h"
#include "protocol/replica/members.h"

namespace holdfast::protocol_server {

// What a machine knows of those who call it.
enum class Callers : std::uint8_t {
  kAnonymous,   // nothing: it has no TLS, or calls the other members in clear text
  kMixed,       // it uses TLS, but still accepts clear text
  kIdentified,  // each has shown a certificate
};

class Admission {
 public:
  using Reply = std::function<void(Response)>;

  struct Machine {
    const Members& members;
    Callers callers = Callers::kAnonymous;
    // The table [roles] of the machine's configuration file.  It applies until the coordinator has
    // copied such a table into the log, which happens once (the log's "first roles").
    std::optional<Roles> first_roles = {};
    // Returns false while the machine's member list, which holds the roles and revocations, may be
    // older than the entries that the machine has.
    std::function<bool()> knows_settings = [] { return true; };
    std::function<bool()> has_entries = [] { return true; };
    // Returns the key of the machine's own certificate, as in Peer::key.
    std::function<std::string()> own_key = {};
  };

  // `loop` and `journal` (the log of messages for operators) must outlive this object.
  Admission(Loop& loop, Journal& journal, Machine machine);

  // Returns the error for the client, or nothing if the request is allowed.  Fills in
  // Request::client, and may wrap `reply`, which the caller must then use for the response.
  std::optional<Failed> admit(Request& request, Reply& reply);

  // Returns why the machine refuses every client that needs a role, and what the operator should
  // do.  Returns "" if the machine does not refuse them all.
  std::string why_all_are_refused() const;

 private:
  bool log_has_roles() const;
  bool is_in_doubt() const;
  std::optional<Failed> refusal_of(const Request& request) const;
  std::optional<Failed> refusal_of_change(const Request& request) const;
  Reply checked_again(const Request& request, Reply reply) const;

  Loop& loop_;
  Journal& journal_;
  const Machine machine_;
  Instant next_warning_;
};

}  // namespace holdfast::protocol_server
