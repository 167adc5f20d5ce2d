#pragma once

// The ports of a simulated client (protocol/client/dialer.h): it blocks its fiber, and connects by
// simulated streams.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "protocol/client/dialer.h"
#include "protocol/fiber/event.h"
#include "protocol/fiber/scheduler.h"

#include "sim/network/streams.h"

#include "scenarios/cluster/certificates.h"

namespace holdfast::scenarios {

// Of the client port of a member.
protocol_link::Address client_address_of(NodeId member);

// What the clients of one machine share.
struct ClientMachine {
  Scheduler& scheduler;
  sim::Streams& streams;
  Random& random;
  // Until when the name server does not answer for a member.
  std::map<NodeId, Instant> names_hang = {};
};

class StreamChannel final : public protocol_client::Channel {
 public:
  // `machine` outlives it.
  StreamChannel(ClientMachine& machine, NodeId to, Certificate certificate);

  ~StreamChannel() override { connection_->close(); }

  // For fibers: says hello, and waits for the welcome.
  protocol_client::ClientResult<void> greet(const protocol_link::Hello& hello, Instant deadline);

  std::uint16_t version() const override { return welcome_.version; }

  std::size_t frame_bytes_max() const override { return welcome_.frame_bytes_max; }

  bool is_readable() const override { return !frames_.empty() || !ended_.empty(); }

  Error send_frame(std::string_view body, Instant deadline) const override;
  Error receive_frame(Frame& frame, Instant deadline) override;

  // For fibers.  False: the deadline came first.
  bool await_readable(Instant deadline);

  void pause_reading() { connection_->pause_reading(); }

 private:
  Event stirred_;
  std::deque<Frame> frames_;
  // Why it has ended; empty: it has not.
  std::string ended_;
  protocol_link::Welcome welcome_;
  protocol_link::ConnectionPtr connection_;
};

class StreamDialer final : public protocol_client::Dialer {
 public:
  // `machine` outlives it.
  StreamDialer(ClientMachine& machine, Certificate certificate)
      : machine_(machine),
        certificate_(certificate) {}

  Instant now() const override { return machine_.scheduler.now(); }

  void sleep_until(Instant then) override { machine_.scheduler.sleep_until(then); }

  Random& random() override { return machine_.random; }

  protocol_client::ClientResult<std::unique_ptr<protocol_client::Channel>> open(
      const protocol_link::Address& to,
      const protocol_link::Hello& hello,
      Instant deadline) override {
    return open_stream(to, hello, deadline);
  }

  protocol_client::ClientResult<std::unique_ptr<StreamChannel>> open_stream(
      const protocol_link::Address& to, const protocol_link::Hello& hello, Instant deadline);

  // Connections that were welcomed.
  std::uint64_t opened() const { return opened_; }

 private:
  ClientMachine& machine_;
  const Certificate certificate_;
  std::uint64_t opened_ = 0;
};

}  // namespace holdfast::scenarios
