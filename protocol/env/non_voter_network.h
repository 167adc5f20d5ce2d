#pragma once

// The interface for connections to and from machines that have no vote, such as machines that only
// keep a copy of the log or are about to join.  Members talk to each other through Network
// (network.h) instead.

#include <compare>
#include <cstdint>
#include <string>

#include "protocol/env/network.h"

namespace holdfast {

// Identifies one connection within one process lifetime.  Outgoing connections have odd numbers,
// and incoming connections have even numbers.
struct ConnectionId {
  std::uint64_t value = 0;

  constexpr auto operator<=>(const ConnectionId&) const = default;
};

// Connections to machines that need not be members: an address is enough to connect to one.
//
// Frames travel in both directions and are never duplicated.  When a connection ends, the last
// frames sent on it may be lost.  Incoming frames arrive through Process::on_line, and the end of a
// connection is reported through Process::on_line_end.  As with Network, the identity of the other
// side is not verified.
class NonVoterNetwork {
 public:
  virtual ~NonVoterNetwork() = default;

  // Opens the connection `line` to `address`.  Never blocks.  Frames sent before the other side
  // accepts are queued; if it never accepts, the connection ends.  Requires: `line` is odd and was
  // never used before in this process lifetime.
  virtual void call(ConnectionId line, const std::string& address) = 0;

  // Sends `frame` on the connection.  The frame is lost if the connection has ended.
  virtual void send(ConnectionId line, Frame frame) = 0;

  // Closes a connection that this process opened.  No more frames arrive on it, and
  // Process::on_line_end is not called for it.
  virtual void hang_up(ConnectionId line) = 0;

  // Returns what is known about the connection.  Call it only within a step.
  virtual LinkView line_view(ConnectionId) { return {}; }
};

}  // namespace holdfast
