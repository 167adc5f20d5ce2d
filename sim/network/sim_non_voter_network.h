#pragma once

// Implements NonVoterNetwork for a simulated process.  That interface provides the connections of
// nodes that are not voting members of the cluster.  The simulator only carries frames (datagrams)
// between nodes, so each message is wrapped in a frame.  The message is then subject to all network
// faults, which is harsher than a real connection.  Only duplication is excluded, because a
// protocol that answers each reply with a new request would multiply the duplicates.
//
// For each incoming frame for which carries() is true, the process calls hear() and passes the
// result to its node.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/network.h"
#include "protocol/env/non_voter_network.h"
#include "protocol/env/state_hash.h"

namespace holdfast::sim {

class SimNonVoterNetwork final : public NonVoterNetwork {
 public:
  // `network` must outlive this object.  `life` must be different for each boot of the process.
  SimNonVoterNetwork(Network& network, NodeId self, std::uint64_t life)
      : network_(network),
        self_(self),
        life_(life) {}

  // Returns the address under which call() reaches `node`.
  static std::string address_of(NodeId node) { return std::to_string(int{node.value}); }

  void call(ConnectionId line, const std::string& address) override;
  void send(ConnectionId line, Frame frame) override;

  void hang_up(ConnectionId line) override;

  // Returns the message wrapped in `frame`, or nullopt if the frame is damaged or does not belong
  // to a non-voter connection.
  static std::optional<std::string_view> payload_of(std::string_view frame);

  // Returns true if `frame` starts with the bytes that mark the frames of this class.  carries()
  // also verifies the checksum.
  static bool is_on_a_line(std::string_view frame);

  static bool carries(const Frame& frame) { return payload_of(*frame).has_value(); }

  struct Heard {
    ConnectionId line;
    Frame frame;
  };

  // Unwraps an incoming frame, and accepts its connection if that is new.  Returns nullopt if
  // is_over(frame).
  std::optional<Heard> hear(const Frame& frame);

  // Returns true if `frame` belongs to a connection that this node opened, in this boot or an
  // earlier one, and that has been closed.  Such a frame can never be delivered.  Requires:
  // carries(frame).
  bool is_over(const Frame& frame) const;

  // Closes all connections to `node`, and returns their ids.
  std::vector<ConnectionId> cut(NodeId node);

  void add_state(StateHash& hash) const;

 private:
  // This side of one connection.  Both sides identify the connection by the node that opened it and
  // by the number that this node gave it.
  struct End {
    NodeId other;
    NodeId caller;
    std::uint64_t number = 0;
  };

  void open(ConnectionId line, const End& end);

  Network& network_;
  NodeId self_;
  std::uint64_t life_;
  std::map<ConnectionId, End> ends_;
  // Finds an end by its caller and number.  A node is not told when a caller hangs up, so a caller
  // that keeps trying leaves thousands of ends.
  std::map<std::pair<NodeId, std::uint64_t>, ConnectionId> lines_;
  std::uint64_t answered_ = 0;
};

}  // namespace holdfast::sim
