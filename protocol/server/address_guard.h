#pragma once

// Checks the addresses that a change of members would put into the member list, by connecting to
// them before the change starts.  A wrong address in the list cuts a member off, and the cluster
// may then lack the quorum that it needs to correct the address.
//
// A machine that is added, or that gets new addresses, must answer at both of its addresses: the
// one for other members and the one for clients.  In some networks members cannot reach client
// addresses at all.  The guard assumes such a network if none of the other members can be reached
// at their client addresses either.  It then accepts the client address if the machine's own
// configuration names that address.
//
// The guard also answers the requests of `holdfast member move --all`, which need no coordinator.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "protocol/link/mesh.h"
#include "protocol/node.h"
#include "protocol/server/client_connection.h"
#include "protocol/server/dispatcher.h"
#include "protocol/server/forwarder.h"

namespace holdfast::protocol_server {

class AddressGuard {
 public:
  // The references must outlive the guard.  `context.dial` must be able to reach the ports for
  // members as well as the ports for clients.
  AddressGuard(const Node& node,
               const Dispatcher& dispatcher,
               const ClientConnection::Context& context,
               std::function<Mesh&()> mesh,
               Forwarder& forwarder);
  ~AddressGuard();

  // Passes the request on to the forwarder, unless it is a change of members with an address that
  // fails the check.  Such a change is answered with the error kNewcomerWaits if no machine
  // answered at the address in time, and with kChangeRefused if the wrong machine answered.
  void handle(Request request, Dispatcher::Reply reply);

  void check_state() const;

 private:
  class Check;

  // Wraps `reply`.  If the response lists the members while a check is in progress, the wrapper
  // adds which address the check is waiting for.
  Dispatcher::Reply with_check_status(Dispatcher::Reply reply) const;

  const Node& node_;
  const Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  const std::function<Mesh&()> mesh_;
  Forwarder& forwarder_;
  std::map<std::uint64_t, std::unique_ptr<Check>> checks_;
  std::uint64_t last_ = 0;
};

}  // namespace holdfast::protocol_server
