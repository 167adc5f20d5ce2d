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

// Sends and receives the messages on connections to and from machines that have no vote, as class
// Peers does for the messages between members.  It fills in the header fields and encodes outgoing
// messages, and decodes and checks incoming frames.
class NonVoterChannel {
 public:
  // All arguments must outlive this object.
  NonVoterChannel(const NodeOptions& options,
                  const Members& members,
                  const Peers& peers,
                  Ports ports)
      : options_(options),
        members_(members),
        peers_(peers),
        ports_(ports) {}

  // Returns the addresses of the other members.  They come from the member list stored in the log
  // and, if that lacks any, from the configuration.
  std::vector<std::string> members() const;

  // Like members(), but adds the addresses in the configuration, because all members of an old list
  // may be gone.
  std::vector<std::string> members_and_contacts() const;

  ConnectionId call(const std::string& address);

  void hang_up(ConnectionId line);

  // Says whether say() attaches the current member list to the message.
  enum class Attachment : std::uint8_t { kNothing, kMembers };
  void say(ConnectionId line, LineBody body, Attachment telling = Attachment::kNothing);

  // Answers a listener's request with a refusal, for a machine that is still starting or has
  // another log.  The reply says nothing about the log's entries or members.
  void refuse(ConnectionId line, const LineBody& request);

  // Decodes `frame`.  If the frame is damaged or belongs to another log, returns nullopt, and tells
  // the tracer so that tests can count the case (protocol/model/points.h).
  std::optional<LineMessage> accept(const Frame& frame);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const { hash.add(calls_); }

 private:
  std::vector<std::string> listed() const;

  const NodeOptions& options_;
  const Members& members_;
  const Peers& peers_;
  Ports ports_;
  Codec codec_;
  std::uint64_t calls_ = 0;
};

}  // namespace holdfast
