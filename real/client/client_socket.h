#pragma once

// A client's connection to one member's client port: a non-blocking socket, with framing and
// deadlines on top.

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/time.h"

#include "protocol/client/dialer.h"
#include "protocol/link/address.h"
#include "protocol/link/hello.h"

#include "real/wire/descriptor.h"
#include "real/wire/framing.h"
#include "real/wire/tls.h"

namespace holdfast::real {

struct SocketAddress;

// Use a ClientSocket on one thread only.  Deadlines refer to the monotonic clock
// (real/wire/monotonic.h).
class ClientSocket final : public Channel {
 public:
  // Connects, with TLS if `tls` is set, and performs the client protocol's handshake, in which it
  // sends `hello`.  Fails with kUnreachable if no server answered by `deadline`, and with kRefused
  // if the handshake was rejected; the error text says why.
  static tl::expected<std::unique_ptr<ClientSocket>, Failed> open(const Address& to,
                                                                  const Hello& hello,
                                                                  Instant deadline,
                                                                  const TlsPtr& tls = nullptr);

  ~ClientSocket() override;

  ClientSocket(const ClientSocket&) = delete;
  ClientSocket& operator=(const ClientSocket&) = delete;

  // Returns the file descriptor, for poll().
  int handle() const { return fd_.get(); }

  // Returns the version of the client protocol that both sides agreed on (see
  // protocol/link/hello.h).
  std::uint16_t version() const override { return version_; }

  // Returns the largest frame that the member accepts.
  std::size_t frame_bytes_max() const override { return frame_bytes_max_; }

  std::uint64_t heir() const override { return heir_; }

  // These two block until the whole frame has been sent or received, or until `deadline`.
  Error send_frame(std::string_view body, Instant deadline) const override;
  Error receive_frame(Frame& frame, Instant deadline) override;

  Error send_extended(std::string_view body,
                      Instant deadline,
                      const WaitExtension& extension) override;

  Instant heard_at() const override { return heard_at_; }

  bool is_readable() const override;

  // Sends as many bytes as possible without blocking, and removes them from the front of `bytes`.
  Error send_some(std::string_view& bytes) const;

  // Sets `frame` to the next frame if it has fully arrived, and to null otherwise.  Never blocks.
  Error receive_some(Frame& frame);

  // Waits until one of the poll `events` occurs or `deadline` passes.  A timeout is not an error.
  Error wait(short events, Instant deadline) const;

 private:
  ClientSocket() = default;

  // Like wait(), but also sets `came` to whether an event occurred.
  Error poll_until(short events, Instant deadline, bool& came) const;
  // Like wait(), but a timeout is an error.
  Error await(short events, Instant deadline) const;
  Error connect(const Address& to, Instant deadline);
  Error connect(const SocketAddress& address, Instant deadline);
  Error send(std::string_view bytes, Instant deadline) const;
  Error secure(const Tls& tls, Instant deadline);
  // These two work like the system calls send() and recv(), with or without TLS.  On failure they
  // return -1 and set errno: EAGAIN if the call would block, or EPROTO for a TLS error, which
  // last_tls_error() describes.
  std::ptrdiff_t write_bytes(std::string_view bytes) const;
  std::ptrdiff_t read_bytes();

  struct EndSession {
    void operator()(ssl_st* session) const;
  };

  Descriptor fd_;
  // The TLS session, or null for a plain-text connection.
  std::unique_ptr<ssl_st, EndSession> secured_;
  FrameDecoder decoder_{kHelloBytesMax};
  std::array<char, 64 << 10> buffer_{};
  std::string_view arrived_;
  Instant heard_at_;
  // A frame that has arrived during send_extended().
  Frame early_;
  // True if the last read emptied the socket's buffer.  This saves a system call that would only
  // return EAGAIN.
  bool drained_ = false;
  std::size_t frame_bytes_max_ = kHelloBytesMax;
  std::uint16_t version_ = kClientVersion;
  std::uint64_t heir_ = 0;
};

}  // namespace holdfast::real
