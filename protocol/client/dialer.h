#pragma once

// The ports of a client.  Calls block: a thread in production, a fiber in the simulator.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/env/network.h"
#include "protocol/env/random.h"

#include "protocol/client/options.h"
#include "protocol/link/hello.h"

namespace holdfast::protocol_client {

// A connection to a client port that has said welcome.
class Channel {
 public:
  // What went wrong, or empty.
  using Error = std::string;

  virtual ~Channel() = default;

  // As the welcome has them.
  virtual std::uint16_t version() const = 0;
  virtual std::size_t frame_bytes_max() const = 0;

  // Whether something can be read, which includes the end of the connection.
  virtual bool is_readable() const = 0;

  virtual Error send_frame(std::string_view body, Instant deadline) const = 0;
  virtual Error receive_frame(Frame& frame, Instant deadline) = 0;
};

class Dialer {
 public:
  virtual ~Dialer() = default;

  virtual Instant now() const = 0;
  virtual void sleep_until(Instant then) = 0;
  virtual Random& random() = 0;

  // Looks the name up, connects and says hello.  Each of them may hang, and it returns by
  // `deadline` all the same: kUnreachable.  kRefused: the text says why.
  virtual ClientResult<std::unique_ptr<Channel>> open(const Address& to,
                                                      const Hello& hello,
                                                      Instant deadline) = 0;
};

// What a client of these options says to `receiver`; 0: to any machine.
Hello hello_of(const ClientOptions& options, NodeId receiver);

// Sends `request`, whose patience is filled in, and waits for the answer.  kTooLarge: the member
// would not read it, so it was not sent.  kBroken: what was asked may have happened; the channel is
// of no more use.
ClientResult<Response> exchange(Channel& channel, Request request, Instant now, Instant deadline);

}  // namespace holdfast::protocol_client
