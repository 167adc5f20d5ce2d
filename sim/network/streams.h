#pragma once

// TCP-like connections on top of the simulated network.  The network carries frames (datagrams).
// On a connection, data arrives exactly once and in order, lost frames are retransmitted, and a
// reader that pauses blocks its sender.  A connection closes when the other side has been silent
// for Tuning::give_up.
//
// The process passes its incoming frames to this class like this:
//   if (Streams::carries(frame)) streams.hear(frame);

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "protocol/link/connection.h"
#include "protocol/link/loop.h"

#include "sim/plan/options.h"

namespace holdfast::sim {

class Streams {
 public:
  using Accepted = std::function<void(protocol_link::ConnectionPtr)>;

  static constexpr Duration kGiveUp = Duration::milliseconds(1500);

  // The defaults suit small frames on links that are fast and near.
  struct Tuning {
    // A larger frame is sent in several segments.
    std::size_t segment_bytes = std::numeric_limits<std::size_t>::max();
    // These two limit the segments on their way.  A receiver accepts `window` segments beyond the
    // last one that it has passed to its reader.
    std::uint32_t window = 16;
    std::size_t window_bytes = std::numeric_limits<std::size_t>::max();
    // After a timeout, only so many segments are on their way until the other side answers.
    std::uint32_t window_after_timeout = 16;
    Duration resend_min = Duration::milliseconds(30);
    Duration resend_max = Duration::milliseconds(200);
    Duration give_up = kGiveUp;
  };

  // Returns the values at which TCP would settle on these links.  A connection then fills the link,
  // and keeps kQueuedBytes in the link's queue.
  static Tuning tuned_to(const NetworkOptions& network);

  static constexpr std::size_t kQueuedBytes = 64 << 10;

  // Call it before the first connection, with the same values in all processes.
  void tune(const Tuning& tuning) { tuning_ = tuning; }

  // `network` and `loop` must outlive this object, and this object must outlive its connections.
  // `life` must be different for each boot of the process.
  Streams(Network& network, protocol_link::Loop& loop, NodeId self, std::uint64_t life);
  ~Streams();

  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  // listen() accepts incoming connections, and dial() opens a connection to the node `to`.
  // Incoming connections are refused until listen() has been given an `accepted` callback that is
  // not empty.
  void listen(const protocol_link::Connection::Limits& limits, Accepted accepted);
  protocol_link::ConnectionPtr dial(NodeId to,
                                    const protocol_link::Connection::Limits& limits,
                                    protocol_link::Connection::Events events,
                                    std::uint8_t port = 0);

  // Returns the port number that the other side passed to dial().  Requires: `connection` is an
  // incoming connection, passed to the `accepted` callback.
  static std::uint8_t port_of(const protocol_link::Connection& connection);

  // Sets the identity of the other side, which connection.peer() returns from now on.  Requires:
  // `connection` is an incoming connection, passed to the `accepted` callback.
  static void certify(protocol_link::Connection& connection, protocol_link::Peer peer);

  // Returns the connection's data that is wrapped in `frame`; it is empty for control frames such
  // as acknowledgements.  Returns nullopt if the frame is damaged or was not sent by this class.
  static std::optional<std::string_view> payload_of(std::string_view frame);

  static bool carries(const Frame& frame) { return payload_of(*frame).has_value(); }

  // Processes an incoming frame.  Requires: carries(frame).
  void hear(const Frame& frame);

  // Closes all connections to `node`, because its process has ended or appears to have ended.
  void cut(NodeId node);

  // Sends each idle connection's keepalive now.  A connection that the other side has lost during a
  // fault then ends within a round trip.
  void probe();

 private:
  class End;
  struct Head;

  void transmit(NodeId to, Head head, std::string_view payload = {});

  Network& network_;
  protocol_link::Loop& loop_;
  const NodeId self_;
  const std::uint64_t life_;
  Tuning tuning_;
  protocol_link::Connection::Limits limits_;
  Accepted accepted_;
  // The open connections, by the id that the dialling side assigned.
  std::map<std::uint64_t, std::shared_ptr<End>> ends_;
  // The ids of all connections accepted so far, so that a late duplicate of a connection request is
  // ignored.
  std::set<std::uint64_t> taken_;
  std::uint64_t dialled_ = 0;
};

}  // namespace holdfast::sim
