#pragma once

// The network and the clock of a simulated client (protocol/client/dialer.h).  Waiting blocks the
// client's fiber, and connections are simulated streams.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "protocol/client/dialer.h"
#include "protocol/fiber/event.h"
#include "protocol/fiber/scheduler.h"

#include "sim/network/streams.h"

#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/certificates.h"

namespace holdfast::scenarios {

// The resources that all clients on one machine share.
struct ClientMachine {
  Scheduler& scheduler;
  sim::Streams& streams;
  Random& random;
  AddressBook& addresses;
  Tracer* tracer = nullptr;
  // For each member, the time until which the name server does not resolve that member's name.
  std::map<NodeId, Instant> unresolved_until = {};
};

class StreamChannel final : public protocol_client::Channel {
 public:
  // Starts to connect to `to`.  `machine` must outlive the channel.
  StreamChannel(ClientMachine& machine, const protocol_link::Address& to, Certificate certificate);

  ~StreamChannel() override { connection_->close(); }

  // Performs the handshake: sends `hello`, and blocks the calling fiber until the member's reply (a
  // Welcome) arrives.
  protocol_client::ClientResult<void> greet(const protocol_link::Hello& hello, Instant deadline);

  std::uint16_t version() const override { return welcome_.version; }

  std::size_t frame_bytes_max() const override { return welcome_.frame_bytes_max; }

  std::uint64_t heir() const override { return welcome_.heir; }

  bool is_readable() const override { return !frames_.empty() || !ended_.empty(); }

  Error send_frame(std::string_view body, Instant deadline) const override;
  Error receive_frame(Frame& frame, Instant deadline) override;

  Instant heard_at() const override { return heard_at_; }

  // Blocks the calling fiber until is_readable() holds.  Returns false if `deadline` passes first.
  bool await_readable(Instant deadline);

  void pause_reading() { connection_->pause_reading(); }

 private:
  Event readable_;
  Instant heard_at_;
  std::deque<Frame> frames_;
  // The reason why the connection ended; empty while it is open.
  std::string ended_;
  protocol_link::Welcome welcome_;
  protocol_link::ConnectionPtr connection_;
};

class StreamDialer final : public protocol_client::Dialer {
 public:
  // `machine` must outlive the dialer.
  StreamDialer(ClientMachine& machine, Certificate certificate)
      : machine_(machine),
        certificate_(certificate) {}

  Instant now() const override { return machine_.scheduler.now(); }

  void sleep_until(Instant then) override { machine_.scheduler.sleep_until(then); }

  Random& random() override { return machine_.random; }

  void reach(Point point) override {
    if (machine_.tracer != nullptr) machine_.tracer->reach(point);
  }

  protocol_client::ClientResult<std::unique_ptr<protocol_client::Channel>> open(
      const protocol_link::Address& to,
      const protocol_link::Hello& hello,
      Instant deadline) override {
    return open_stream(to, hello, deadline);
  }

  protocol_client::ClientResult<std::unique_ptr<StreamChannel>> open_stream(
      const protocol_link::Address& to, const protocol_link::Hello& hello, Instant deadline);

 private:
  ClientMachine& machine_;
  const Certificate certificate_;
};

}  // namespace holdfast::scenarios
