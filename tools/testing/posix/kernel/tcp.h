#pragma once

// TCP on the simulated network, which loses, repeats, reorders and damages frames.  It has what a
// program can notice: a handshake, retransmission, flow control, half-closed and half-open
// connections, resets and keepalive.  It has no congestion control.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "tools/testing/posix/kernel/threads.h"

namespace holdfast::posix {

// Both numbers are in the host's byte order.
struct Endpoint {
  // Machine N has the address kNetwork + N.
  static constexpr std::uint32_t kNetwork = 0xc0'00'02'00;

  bool is_loopback() const { return address >> 24 == 127; }

  // Returns 0 for a loopback address.
  int machine() const { return is_loopback() ? 0 : static_cast<int>(address - kNetwork); }

  // Returns true if the two compete for a port.
  bool overlaps(Endpoint other) const {
    return port == other.port && (address == other.address || address == 0 || other.address == 0);
  }

  auto operator<=>(const Endpoint&) const = default;

  // 0 stands for all addresses of the machine.
  std::uint32_t address = 0;
  std::uint32_t port = 0;
};

// Returns a text such as "192.0.2.1:7000".
std::string to_string(Endpoint endpoint);

struct TcpConnection {
  bool is_established() const { return acknowledged > 0 && received > 0; }

  Endpoint local;
  Endpoint peer;
  // Each end has a random token, so that no segment of another connection is accepted.
  std::uint64_t token = 0;
  std::uint64_t peer_token = 0;
  // A random number of the connecting thread, for Threads::rekey() of the accepting one.
  std::uint64_t key = 0;
  // The size of the send buffer, and also of the receive buffer.
  std::size_t capacity = 0;

  // Positions are like TCP's sequence numbers.  In each direction, the opening (SYN) has position
  // 0, the bytes follow, and the end of the stream (FIN) takes one more position.
  std::string outgoing = {};
  std::uint64_t acknowledged = 0;
  std::uint64_t sent = 0;
  std::uint64_t written = 1;
  std::uint64_t peer_limit = 1;
  bool is_shut_down = false;

  std::string incoming = {};
  std::uint64_t received = 0;
  std::uint64_t announced_limit = 0;
  std::map<std::uint64_t, std::string> early = {};
  std::uint64_t peer_end = 0;
  bool has_peer_ended = false;

  // True while an incoming connection is not in its listener's queue yet.
  bool is_arriving = false;
  // True once the program has closed its socket.
  bool is_closed = false;
  bool is_broken = false;
  // The errno that the program has not seen yet.
  int error = 0;
  Duration keepalive = Duration::max();
  // For TCP_USER_TIMEOUT: how long the peer may be silent, from the first timeout on.
  Duration patience = Duration::max();
  Instant silent_since = {};
  // For SO_REUSEADDR.
  bool shares_port = false;
  // True if this end has shut down before its peer, and so keeps its port for a while afterwards.
  bool has_ended_first = false;
  Instant timer = Instant::never();
  int timeouts = 0;
  // `arrivals` counts the events that wake a reader, and `departures` those that wake a writer.
  std::uint64_t arrivals = 0;
  std::uint64_t departures = 0;
};

struct TcpListener {
  bool shares_port = false;
  // As on Linux, the queue takes one more connection than this.
  std::size_t backlog = 0;
  std::deque<std::shared_ptr<TcpConnection>> queue;
  std::uint64_t arrivals = 0;
};

// Describes a frame for timelines.
std::string segment_text(std::string_view frame);

// Returns true if the segment carries bytes that a program has sent.
bool has_data(std::string_view frame);

class Tcp {
 public:
  // `timeout` is the time until the first retransmission.
  Tcp(Simulator& simulator, Threads& threads, Duration timeout)
      : simulator_(simulator),
        threads_(threads),
        timeout_(timeout) {}

  // --- For sockets.

  std::shared_ptr<TcpConnection> connect(Endpoint local, Endpoint peer);

  // Returns null if another listener has the port.  The result is valid until stop_listening().
  TcpListener* listen(Endpoint at);
  void stop_listening(Endpoint at);

  // Returns a listener that overlaps `at`, or null.
  TcpListener* listener_for(Endpoint at);

  // Returns true if a connection, or one that has just ended, keeps a new socket from the port.
  bool is_in_use(Endpoint at, bool shares_port) const;

  // Sends what is due after the program has read, written, shut down or set an option.
  void update(TcpConnection& connection);

  void close(TcpConnection& connection);

  // Breaks the connection, and tells the other end.
  void reset(TcpConnection& connection, int error);

  // --- For the kernel's loop.

  void on_frame(std::string_view frame);
  void on_disconnect(int machine);
  void on_time();
  Instant next_timer() const;

  // Delivers what the machine has sent to itself, and returns false if there was nothing.
  bool deliver_own_frames();

  struct Segment;

 private:
  std::shared_ptr<TcpConnection> add(Endpoint local, Endpoint peer);
  void transmit(Segment segment, std::string_view bytes = {});
  void send(TcpConnection& connection, std::uint64_t flags, std::string_view bytes = {});
  void on_opening(const Segment& segment);
  void refuse(const Segment& segment);
  void take_acknowledgement(TcpConnection& connection, const Segment& segment);

  Simulator& simulator_;
  Threads& threads_;
  const Duration timeout_;
  std::uint64_t opened_ = 0;
  std::map<std::uint64_t, std::shared_ptr<TcpConnection>> connections_;
  std::map<Endpoint, TcpListener> listeners_;
  // The ports that closed connections still occupy (TIME_WAIT).  The key is the local endpoint and
  // whether it had SO_REUSEADDR, and the value is the time at which the port becomes free.
  std::map<std::pair<Endpoint, bool>, Instant> lingering_;
  // The tokens of all connection requests that were accepted, so that a repeated request does not
  // open a second connection.
  std::set<std::uint64_t> accepted_;
  std::deque<std::string> own_frames_;
};

}  // namespace holdfast::posix
