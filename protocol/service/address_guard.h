#pragma once

// Calls the addresses that a change of the members would bring into the list, before the change
// begins.  A wrong address in the list cuts a member off, and may take the quorum that its
// correction needs.
//
// The machine in question has to answer at its address for members, and at that for clients.  In
// some networks members cannot call client addresses at all: where no other member answers at its
// own, it is enough that the machine's file names the address.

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

  // What is given by reference outlives it.  `way.dial` has to reach the members' ports as well.
  AddressGuard(const Node& node,
               const Dispatcher& dispatcher,
               const ClientConnection::Context& context,
               Handle next);
  ~AddressGuard();

  // Passes the request on to `next`, unless it is a change with an address that fails the check.
  // kNewcomerWaits: nobody has answered there in time.  kChangeRefused: another machine has.
  void handle(Request request, Dispatcher::Reply reply);

 private:
  class Check;

  // Adds what a check waits for to a list of members.
  Dispatcher::Reply with_check_status(Dispatcher::Reply reply) const;

  const Node& node_;
  const Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  const Handle next_;
  std::map<std::uint64_t, std::unique_ptr<Check>> checks_;
  std::uint64_t last_ = 0;
};

}  // namespace holdfast::protocol_service
