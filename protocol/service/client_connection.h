#pragma once

// A connection on which this member is a client of another one.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/link/dial.h"
#include "protocol/link/hello.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_service {

class ClientConnection {
 public:
  static constexpr Duration kCallDeadline = Duration::seconds(1);

  struct Context {
    Loop& loop;
    // Calls a port for clients.
    Dial dial;
    // The client address of a member; empty: it is not known.
    std::function<std::string(NodeId)> address_of;
    // The receiver is filled in.
    Hello hello;
    Connection::Limits limits;
    // Until the welcome.
    Duration call_deadline = kCallDeadline;
    // The same by this member's file, which is called if the first does not answer.  May be empty.
    std::function<std::string(NodeId)> configured_address_of = {};
  };

  // None is called inside a call of this class; each may destroy the line.
  struct Events {
    std::function<void()> up;
    std::function<void(Response)> answered;
    // Last.
    std::function<void(const std::string& why)> ended;
  };

  // Calls the member.  The loop outlives it.
  ClientConnection(const Context& context, NodeId member, Events events);
  ~ClientConnection();

  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  bool is_up() const { return welcome_.has_value(); }

  // True: it was sent.  False: too much waits to be sent; try later.  The error: the other member
  // would not take it.  Requires: is_up().
  tl::expected<bool, Failed> send(const Request& request);

 private:
  void call(const std::string& address);
  void on_frame(const Frame& frame);
  void end(std::string why);

  // Its hello names the member.
  Context context_;
  // Empty: there is none, or it has been called.
  std::string fallback_;
  const Events events_;
  ConnectionPtr connection_;
  std::optional<Welcome> welcome_;
  // Why the line ends when `late_` fires.
  std::string problem_;
  Timer late_;
};

// For Way::address_of.
std::string client_address_in(const ListOfMembers& list, NodeId member);

}  // namespace holdfast::protocol_service
