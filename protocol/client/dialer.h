#pragma once

// The interfaces through which a client reaches the network, the clock and randomness.  Their calls
// block the calling thread in production, and the calling fiber in the simulator.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/network.h"
#include "protocol/env/random.h"
#include "protocol/env/tracer.h"

#include "protocol/client/options.h"
#include "protocol/link/hello.h"

namespace holdfast::protocol_client {

// Lets a wait outlast its deadline while bytes arrive.  The default extends nothing.
struct WaitExtension {
  // The wait lasts until this long after the last bytes, but not beyond `latest`.
  Duration silence{};
  Instant latest{};

  Instant end(Instant deadline, Instant heard_at) const {
    return std::max(deadline, std::min(heard_at + silence, latest));
  }
};

// A connection to a machine's client port on which the handshake has succeeded.
class Channel {
 public:
  // A description of the failure, or an empty string on success.
  using Error = std::string;

  virtual ~Channel() = default;

  // The protocol version and the maximum frame size that the server announced in the handshake.
  virtual std::uint16_t version() const = 0;
  virtual std::size_t frame_bytes_max() const = 0;

  // Returns Welcome::heir.  A client that has met an heir names that cluster from then on, so that
  // the machines that are left of the old cluster refuse it.
  virtual std::uint64_t heir() const { return 0; }

  // Returns true if data can be read or the connection has ended.
  virtual bool is_readable() const = 0;

  virtual Error send_frame(std::string_view body, Instant deadline) const = 0;
  // Receives the next frame, skipping any kProgressFrame (codec.h).  After a timeout, the next call
  // continues with the partly received frame.
  virtual Error receive_frame(Frame& frame, Instant deadline) = 0;

  // Returns the time at which bytes were last read, including kProgressFrame and parts of frames.
  virtual Instant heard_at() const { return {}; }

  // Like send_frame().  If sending blocks, an implementation can read in the meantime, and extend
  // the wait while bytes arrive from the member.
  virtual Error send_extended(std::string_view body, Instant deadline, const WaitExtension&) {
    return send_frame(body, deadline);
  }

  Error receive_extended(Frame& frame, Instant deadline, const WaitExtension& extension);
};

class Dialer {
 public:
  virtual ~Dialer() = default;

  virtual Instant now() const = 0;
  virtual void sleep_until(Instant then) = 0;
  virtual Random& random() = 0;

  // Reports a coverage point (protocol/model/points.h).  Only simulations count them.
  virtual void reach(Point /*point*/) {}

  // Identifies the calling process.  It differs in the child of a fork().
  virtual std::uint64_t process() const { return 0; }

  // Resolves the host name, connects and performs the handshake.  Returns by `deadline` even if one
  // of these steps hangs, and then fails with kUnreachable.  If the server rejects the handshake,
  // the error is kRefused and its text says why.
  virtual ClientResult<std::unique_ptr<Channel>> open(const Address& to,
                                                      const Hello& hello,
                                                      Instant deadline) = 0;

  // Returns the addresses that `name` stands for now; none if that is not known by the deadline.
  virtual std::vector<Address> resolve(const Address& name, Instant /*deadline*/) { return {name}; }
};

// Returns the hello (the first frame of a connection) that a client with these options sends to the
// member `receiver`.  Receiver 0 accepts any machine.
Hello hello_of(const ClientOptions& options, NodeId receiver);

// Like hello_of(), but marks the client as urgent (kUrgentClient in hello.h), so that a member with
// no free connections may still accept it.  A reader must not send this hello.
Hello urgent_hello_of(const ClientOptions& options, NodeId receiver);

// Sets the timeout of `request` from `deadline`, sends the request and waits for the reply.  The
// error kTooLarge means that the request exceeds the member's frame limit and was not sent.  The
// error kBroken means that the request may have been carried out, and that the channel can no
// longer be used.
ClientResult<Response> exchange(Channel& channel,
                                Request request,
                                Instant now,
                                Instant deadline,
                                const WaitExtension& extension = {});

// The two halves of exchange().
ClientResult<void> send_request(Channel& channel,
                                Request request,
                                Instant now,
                                Instant deadline,
                                const WaitExtension& extension = {});
ClientResult<Response> receive_response(Channel& channel,
                                        std::uint64_t id,
                                        Instant deadline,
                                        const WaitExtension& extension = {});

// Returns true if an entry of this size is so large that the client should first ask whether the
// machine would redirect it (StatusRequest::before_write).  Returns false if the entry is so large
// that the machine is sure to refuse it.
bool is_worth_asking_first(std::size_t entry_bytes, std::size_t frame_bytes_max);

}  // namespace holdfast::protocol_client
