#pragma once

// Many appends in flight on one connection, as a state machine without I/O: what to send, where to
// connect, and when an append has failed.  AppendStream (real/client/append_stream.h) drives it
// with a socket and says what it promises.
//
// Any call but append() may give up on the connection: the driver closes it when is_connected()
// has become false.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/client/route.h"

namespace holdfast::protocol_client {

class AppendQueue {
 public:
  using Done = std::function<void(const ClientResult<Position>&)>;

  // `patience` is the time limit of each append.  `random` outlives it.
  AppendQueue(ClientOptions options, Duration patience, Random& random);

  // `done` may call it again.  Requires: no other entry uses `key`.
  void append(std::string entry, IdempotencyKey key, Done done, Instant now);

  std::size_t outstanding() const { return pending_.size(); }

  // Calls of append() so far.
  std::uint64_t appended() const { return last_id_; }

  const Route& route() const { return route_; }

  bool is_connected() const { return frame_bytes_max_.has_value(); }

  // It is time to connect to the route's target; one of the next two says how that went.
  bool is_due_to_connect(Instant now) const;

  void on_connected(std::size_t frame_bytes_max, std::uint16_t version) {
    frame_bytes_max_ = frame_bytes_max;
    version_ = version;
  }

  // Also for a connection that ended: all that is outstanding will be sent again.
  void disconnect(const Failed& why, Instant now);

  // next_frame() may have one.
  bool has_frames(Instant now) const { return has_more() && now >= resume_at_; }

  // From now on it counts as sent.  Requires: is_connected().
  std::optional<std::string> next_frame(Instant now);

  void on_frame(std::string_view frame, Instant now);

  // Fails the appends whose time is up.
  void expire(Instant now);

  // Gives up on a member that owes an answer for too long.  After all that has arrived was given to
  // on_frame(): the driver may have been busy for longer than that.
  void leave_silent(Instant now);

  // When there is something to do even if nothing arrives.
  Instant wake_at(Instant now) const;

 private:
  struct Pending {
    Payload entry;
    IdempotencyKey key;
    Instant deadline;
    Done done;
    // Whether it may have reached a member on this connection, and on an earlier one.
    bool sent = false;
    bool sent_before = false;
    // The last refusal, which is reported at the deadline.
    Failed refusal{.kind = ErrorKind::kDeadline, .text = "no member could be asked in time"};
  };

  bool has_more() const { return next_to_send_ <= last_id_; }

  void take(const Response& response, Instant now);
  void refused(std::uint64_t id, const Failed& failed, Instant now);
  void hold_back(std::uint64_t id, const Failed& failed, Instant now);
  void fail(std::uint64_t id, Failed failed);
  void finish(std::uint64_t id, const ClientResult<Position>& result);

  Route route_;
  Duration patience_;
  Random& random_;
  // In a row.
  std::size_t refusals_ = 0;
  Instant connect_at_;
  // What the member reads in one frame; none: there is no connection.
  std::optional<std::size_t> frame_bytes_max_;
  std::uint16_t version_ = 0;
  // Since when a reply is due: since the last reply, or the first request after it.  Expired
  // requests count as well.
  std::optional<Instant> silent_since_;
  // By id; ids ascend in the order of the calls.
  std::map<std::uint64_t, Pending> pending_;
  std::uint64_t last_id_ = 0;
  // All lower ids have been sent on this connection.
  std::uint64_t next_to_send_ = 1;
  // After an overload: when sending resumes, and the length of the next pause.
  Instant resume_at_;
  Duration overload_pause_;
};

}  // namespace holdfast::protocol_client
