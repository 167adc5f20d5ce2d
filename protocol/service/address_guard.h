#pragma once

// Checks the addresses that a change of members would put into the member list, by connecting to
// them before the change starts.  A wrong address in the list cuts a member off, and the cluster
// may then lack the quorum that it needs to correct the address.
//
// The machine that is added or moved must answer at its member address and at its client address.
// In some networks members cannot reach client addresses at all.  So if no other member answers at
// its client address either, it is enough that the machine's own configuration names the address.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "protocol/node.h"
#include "protocol/service/client_connection.h"
#include "protocol/service/dispatcher.h"

namespace holdfast::protocol_service {

class AddressGuard {
 public:
  using Handle = std::function<void(Request, Dispatcher::Reply)>;

  // The references must outlive the guard.  `context.dial` must be able to reach the ports for
  // members as well as the ports for clients.
  AddressGuard(const Node& node,
               const Dispatcher& dispatcher,
               const ClientConnection::Context& context,
               Handle next);
  ~AddressGuard();

  // Passes the request on to `next`, unless it is a change of members with an address that fails
  // the check.  Such a change is answered with kNewcomerWaits if no machine answered at the address
  // in time, and with kChangeRefused if the wrong machine answered.
  void handle(Request request, Dispatcher::Reply reply);

 private:
  class Check;

  // Wraps `reply`, so that a member list in the response says which address a running check is
  // waiting for.
  Dispatcher::Reply with_check_status(Dispatcher::Reply reply) const;

  const Node& node_;
  const Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  const Handle next_;
  std::map<std::uint64_t, std::unique_ptr<Check>> checks_;
  std::uint64_t last_ = 0;
};

}  // namespace holdfast::protocol_service
