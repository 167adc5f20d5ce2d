#pragma once

// An outgoing connection on which this member acts as a client of another member, for example to
// forward writes or to read the other member's clock.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/link/dial.h"
#include "protocol/link/hello.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_server {

class ClientConnection {
 public:
  static constexpr Duration kCallDeadline = Duration::seconds(1);

  struct Context {
    Loop& loop;
    // Opens a connection to the client port of a member.
    Dial dial;
    // Returns the client address of a member, or "" if that address is not known.
    std::function<std::string(NodeId)> address_of;
    // The first message on each connection, which identifies both ends.  ClientConnection fills in
    // the id of the receiver.
    Hello hello;
    Connection::Limits limits;
    // How long to wait for the other member to answer the hello.
    Duration call_deadline = kCallDeadline;
    // Returns a member's client address as this member's configuration has it.  This address is
    // tried if the one from `address_of` does not answer.  The function may be left empty.
    std::function<std::string(NodeId)> configured_address_of = {};
  };

  // The connection's callbacks.  They are never called from inside a function of this class, and
  // each of them may destroy the connection.
  struct Events {
    std::function<void()> up;
    std::function<void(Response)> answered;
    // The connection has ended.  No callback follows this one.
    std::function<void(const std::string& why)> ended;
    // The other member has reported progress, or a part of a response has arrived.
    std::function<void()> moved = [] {};
  };

  // Starts to connect to `member`.  `context.loop` must outlive the connection.
  ClientConnection(const Context& context, NodeId member, Events events);
  ~ClientConnection();

  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  bool is_up() const { return welcome_.has_value(); }

  // Returns true if the request was sent, and false if the send queue is full; try again later
  // then.  Returns an error if the other member could not accept the request, because the request
  // is too large or needs a newer protocol version than that member has.  Requires: is_up().
  tl::expected<bool, Failed> send(const Request& request);

  void check_state() const;

 private:
  void call(const std::string& address);
  void on_frame(const Frame& frame);
  void end(std::string why);

  // A copy of the context, with the other member as the receiver of the hello.
  Context context_;
  // The address to try if the first one fails.  Empty if there is none, or if it has been tried.
  std::string fallback_;
  const Events events_;
  ConnectionPtr connection_;
  std::optional<Welcome> welcome_;
  // The reason to report if the timer `late_` ends the connection.
  std::string problem_;
  Timer late_;
};

// Returns the client address of `member` in `list`, or "" if the member is not listed.
std::string client_address_in(const ListOfMembers& list, NodeId member);

}  // namespace holdfast::protocol_server
