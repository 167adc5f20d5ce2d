#pragma once

#include <compare>
#include <cstdint>
#include <string>

#include "protocol/env/network.h"

namespace holdfast {

// One line of one life of a process.  Those that the process called have odd numbers; those on
// which it was called have even ones.
struct ConnectionId {
  std::uint64_t value = 0;

  constexpr auto operator<=>(const ConnectionId&) const = default;
};

// Connections to machines that need not be members: an address is all it takes to call one.
//
// Frames go both ways, none of them twice, until the line ends, which may take the last of them
// with it. What a line brings arrives as Process::on_line, its end as Process::on_line_end.  As on
// the network, nothing tells truthfully who is on the other side.
class NonVoterNetwork {
 public:
  virtual ~NonVoterNetwork() = default;

  // Never blocks.  What is sent before the other side answers waits; if it never does, the line
  // ends.  Requires: `line` is odd and was never used in this life.
  virtual void call(ConnectionId line, const std::string& address) = 0;

  // Lost if the line has ended.
  virtual void send(ConnectionId line, Frame frame) = 0;

  // Ends a line that this process called: nothing arrives on it any more, not even its end.
  virtual void hang_up(ConnectionId line) = 0;
};

}  // namespace holdfast
