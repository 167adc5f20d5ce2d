#pragma once

// Connections as TCP gives them, over the simulated network: frames arrive once and in order, a
// reader that pauses holds up its sender, and a connection ends when the other side has been silent
// for kGiveUp.  What the network loses is sent again.
//
//   if (Streams::carries(frame)) streams.hear(frame);

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "protocol/link/connection.h"
#include "protocol/link/loop.h"

namespace holdfast::sim {

class Streams {
 public:
  using Accepted = std::function<void(protocol_link::ConnectionPtr)>;

  static constexpr Duration kGiveUp = Duration::milliseconds(1500);

  // `network` and `loop` outlive it, and it outlives its connections.  `life` tells the lives of
  // the process apart.
  Streams(Network& network, protocol_link::Loop& loop, NodeId self, std::uint64_t life);
  ~Streams();

  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  // As real::Listener::open() and real::dial().  While `accepted` is empty calls are refused.
  void listen(const protocol_link::Connection::Limits& limits, Accepted accepted);
  protocol_link::ConnectionPtr dial(NodeId to,
                                    const protocol_link::Connection::Limits& limits,
                                    protocol_link::Connection::Events events,
                                    std::uint8_t port = 0);

  // Which port its caller named.  Requires: `accepted` got it.
  static std::uint8_t port_of(const protocol_link::Connection& connection);

  // What its peer() says from now on.  Requires: `accepted` got it.
  static void certify(protocol_link::Connection& connection, protocol_link::Peer peer);

  // The frame of a connection that this carries, empty for an acknowledgement and the like; none:
  // it is of no stream, or damaged.
  static std::optional<std::string_view> payload_of(std::string_view frame);

  static bool carries(const Frame& frame) { return payload_of(*frame).has_value(); }

  // Requires: carries(frame).
  void hear(const Frame& frame);

  // The process on `node` has ended, or seems to have.
  void cut(NodeId node);

 private:
  class End;
  struct Head;

  void transmit(NodeId to, Head head, std::string_view payload = {});

  Network& network_;
  protocol_link::Loop& loop_;
  const NodeId self_;
  const std::uint64_t life_;
  protocol_link::Connection::Limits limits_;
  Accepted accepted_;
  // By a number that the caller made.
  std::map<std::uint64_t, std::shared_ptr<End>> ends_;
  // Calls that were taken: a late copy of one opens nothing.
  std::set<std::uint64_t> taken_;
  std::uint64_t dialled_ = 0;
};

}  // namespace holdfast::sim
