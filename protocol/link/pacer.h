#pragma once

// Paces the frames of one connection, and measures that connection (docs/internals/links.md).
//
// An *urgent* frame is passed to the connection at once.  Other frames wait here, and leave in
// *pieces* while fewer than a *window* of bytes are on their way.  The sender *asks* for a
// *receipt* after each piece, and the window follows the time that receipts take.  So few bytes
// wait in the kernel, in proxies and in routers, where an urgent frame could not overtake them.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/network.h"

#include "protocol/link/connection.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_link {

struct Pace {
  // The limits of the window.  A piece has a quarter of the window, and at most `piece_bytes_max`.
  std::size_t window_bytes_min = 16 << 10;
  std::size_t window_bytes_max = 16 << 20;
  std::size_t piece_bytes_max = 32 << 10;
  // The window is sized to hold what the link carries in one round trip plus a margin.  The margin
  // is at least `delay`, and on a distant link is another round trip.
  Duration delay = Duration::milliseconds(100);
  // If less than a piece was sent since the last request for a receipt, the sender waits this long
  // before it asks for one.
  Duration receipt_delay = Duration::milliseconds(20);
  // A connection to a member measures its round trip at this interval, also while it is idle.
  Duration probe_interval = Duration::seconds(1);
};

class Pacer {
 public:
  // Takes over the sending on `connection`, whose handshake is complete, and gives it `limits`.
  // `loop` and `connection` must outlive this object.
  Pacer(Loop& loop, Connection& connection, const Connection::Limits& limits, const Pace& pace);

  // Starts to measure the round trip periodically.  `handshake` is the first measurement.
  void keep_measuring(Duration handshake);

  // Returns false, and does nothing, if the queue is full.  A full queue of other frames leaves
  // some room for urgent ones.
  bool send(Frame frame, bool is_urgent);

  // Passes all waiting frames to the connection, regardless of the window.  Call it before
  // Connection::finish().
  void flush();

  // Call with each frame that arrives on the connection.  Returns a frame as the other side passed
  // it to send(), or null if `arrived` was only a receipt, a request for one, or a piece other than
  // the last.  After an error the connection must be closed.
  tl::expected<Frame, std::string> take(const Frame& arrived);

  // Returns the memory used by the frames that wait here or in the connection.
  std::size_t queued_bytes() const;

  // Returns the bytes of all frames, except urgent ones, that have no receipt yet.
  std::uint64_t backlog_bytes() const { return accepted_ - delivered_; }

  LinkView view() const;

  // Describes a frame that a pacer has made, for traces.  Returns "" for any other frame.
  static std::string describe(std::string_view frame);

  bool is_measuring() const { return probe_due_.is_set(); }

  void check_state() const;

 private:
  // A place in the stream of non-urgent bytes (`upto`), and the time at which the frame that ends
  // there was queued, or the receipt for it was requested.
  struct Mark {
    std::uint64_t upto = 0;
    Instant at;
    // For a request for a receipt: the bytes that were on their way at that moment.
    std::uint64_t in_flight = 0;
  };

  std::uint64_t in_flight() const { return sent_ - delivered_; }

  Duration aim() const;
  void shrink_if_unused(Instant now);
  std::size_t piece_bytes() const;
  void pump();
  void send_next();
  void ask(std::uint8_t flags = 0, std::string_view piece = {});
  void say(std::uint8_t flags, std::string_view piece = {});
  void on_receipt();
  void on_probe_due();
  tl::expected<Frame, std::string> take_own(std::string_view frame);

  Loop& loop_;
  Connection& connection_;
  const Connection::Limits limits_;
  const Pace pace_;

  // The frames that have not been sent completely, and how much of the first has been sent.
  std::deque<Frame> queue_;
  std::size_t offset_ = 0;
  // Running totals of the bytes of non-urgent frames.  `accepted_` counts those that send() has
  // taken, and `sent_` those passed to the connection.  `asked_` counts those for which a receipt
  // was requested, and `delivered_` those for which the receipt has arrived.
  std::uint64_t accepted_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t asked_ = 0;
  std::uint64_t delivered_ = 0;
  // `frames_` has a mark for the end of each frame that has no receipt yet.  `asks_` has one for
  // each unanswered request for a receipt.
  std::deque<Mark> frames_;
  std::deque<Mark> asks_;
  // The value of queued_bytes() after send() last accepted a frame that is not urgent.
  std::size_t filled_to_ = 0;
  // True if the last frame that was sent announced that more bytes wait here.
  bool has_announced_more_ = false;
  std::size_t window_;
  // When a receipt last confirmed that the link carries at least half of the window.
  Instant confirmed_at_;
  std::optional<Duration> round_trip_;
  // The shortest round trip that this connection has had.  It starts at the round trip between the
  // most distant regions, and so is never above that.
  Duration distance_ = Duration::milliseconds(300);
  // When the last receipt arrived or, if that is later, when bytes began to wait for one.
  Instant delivered_at_;
  Timer receipt_due_;
  Timer probe_due_;

  // The pieces of the frame that is arriving.
  std::string partial_;
  std::uint64_t received_ = 0;
  // The bytes that the other side has announced and not sent yet.
  std::uint64_t expected_ = 0;
  Instant received_at_;
};

}  // namespace holdfast::protocol_link
