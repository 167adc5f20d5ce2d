#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

#include "protocol/codec/codec.h"
#include "protocol/model/non_voter_messages.h"
#include "protocol/replica/members.h"
#include "protocol/replica/options.h"
#include "protocol/replica/peers.h"

namespace holdfast {

// What class Peers is to the members: one machine's way to those that have no vote, or not yet.
// Stamps, encodes and checks what is said on lines.
class NonVoterChannel {
 public:
  // All outlive it.
  NonVoterChannel(const NodeOptions& options,
                  const Members& members,
                  const Peers& peers,
                  Ports ports)
      : options_(options),
        members_(members),
        peers_(peers),
        ports_(ports) {}

  // Where the other members are: as their list says or, before there is one, the configuration.
  std::vector<std::string> members() const;

  ConnectionId call(const std::string& address);

  void hang_up(ConnectionId line);

  // Whether the other side has to know the present list of members.
  enum class Telling : std::uint8_t { kNothing, kMembers };
  void say(ConnectionId line, LineBody body, Telling telling = Telling::kNothing);

  // None, and a point reached, when the frame is damaged or of another log.
  std::optional<LineMessage> accept(const Frame& frame);

  // All that what it does later depends on (node_state.cc).
  void add_state(StateHash& hash) const { hash.add(calls_); }

 private:
  const NodeOptions& options_;
  const Members& members_;
  const Peers& peers_;
  Ports ports_;
  Codec codec_;
  std::uint64_t calls_ = 0;
};

}  // namespace holdfast
