#pragma once

// NonVoterNetwork for a process in a world that carries only frames between nodes: they suffer what
// frames suffer, which is more than a real connection does.  Duplicates are the exception: a
// protocol that answers each reply with the next request would multiply them.
//
//   if (SimNonVoterNetwork::carries(frame)) { if (auto heard = lines.hear(frame))
//   node.on_line(...); }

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
  // `network` outlives it.  `life` tells the lives of the process apart.
  SimNonVoterNetwork(Network& network, NodeId self, std::uint64_t life)
      : network_(network),
        self_(self),
        life_(life) {}

  // Of a node.
  static std::string address_of(NodeId node) { return std::to_string(int{node.value}); }

  void call(ConnectionId line, const std::string& address) override;
  void send(ConnectionId line, Frame frame) override;

  void hang_up(ConnectionId line) override { ends_.erase(line); }

  // What was said on a line; none: the frame is of no line, or damaged.
  static std::optional<std::string_view> payload_of(std::string_view frame);

  // Looks at the beginning only; carries() checks the whole frame.
  static bool is_on_a_line(std::string_view frame);

  static bool carries(const Frame& frame) { return payload_of(*frame).has_value(); }

  struct Heard {
    ConnectionId line;
    Frame frame;
  };

  // None: is_over().
  std::optional<Heard> hear(const Frame& frame);

  // It is of a line that this process had called, in this life or a former one, and that has ended;
  // nothing will ever be heard on it.  Requires: carries(frame).
  bool is_over(const Frame& frame) const;

  // NonVoterNetwork that end because the connection to `node` did.
  std::vector<ConnectionId> cut(NodeId node);

  void add_state(StateHash& hash) const;

 private:
  // The caller and its number for a line name it in both processes.
  struct End {
    NodeId other;
    NodeId caller;
    std::uint64_t number = 0;
  };

  std::map<ConnectionId, End>::const_iterator find(NodeId caller, std::uint64_t number) const;

  Network& network_;
  NodeId self_;
  std::uint64_t life_;
  std::map<ConnectionId, End> ends_;
  std::uint64_t answered_ = 0;
};

}  // namespace holdfast::sim
