#pragma once

// Keeps many appends in flight on one connection.  AppendQueue is a state machine without I/O: it
// decides what to send, where to connect, and when an append has failed.  The code that owns the
// queue, called its driver, does the I/O.  AppendStream (real/client/append_stream.h) is the driver
// for sockets, and documents the guarantees.
//
// Any method except append() may abandon the connection.  The driver must close the connection when
// is_connected() has become false.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/client/chosen_position.h"
#include "protocol/client/route.h"
#include "protocol/client/seed_search.h"

namespace holdfast::protocol_client {

class AppendQueue {
 public:
  using Done = std::function<void(const ClientResult<Position>&)>;

  // `patience` is the timeout of each append.  `random` must outlive the queue.
  AppendQueue(ClientOptions options, Duration patience, Random& random);

  // Queues an append.  `done` receives the result and may itself call append().  Without `key`, the
  // queue draws one.  Returns the key.
  IdempotencyKey append(std::string entry, IdempotencyKey key, Done done, Instant now);

  // Like append(), with `after` as in ClusterClient::append_again().  Requires: there is a key.
  void append_again(
      std::string entry, IdempotencyKey key, std::optional<Position> after, Done done, Instant now);

  // Queues a command for a service, like append().  Requires: no outstanding command has the same
  // `key.client`.
  using DoneCommand = std::function<void(const ClientResult<Answered>&)>;
  void submit(std::string command, IdempotencyKey key, DoneCommand done, Instant now);

  std::size_t outstanding() const { return pending_.size(); }

  // Returns the number of calls of append() so far.
  std::uint64_t appended() const { return last_id_; }

  const Route& route() const { return route_; }

  bool is_connected() const { return frame_bytes_max_.has_value(); }

  // Returns true if the driver should now connect to route().target().  The driver reports success
  // with on_connected() and failure with disconnect().
  bool is_due_to_connect(Instant now) const;

  void on_connected(std::size_t frame_bytes_max, std::uint16_t version, std::uint64_t heir = 0) {
    if (heir != 0) route_.turn_to(heir);
    frame_bytes_max_ = frame_bytes_max;
    version_ = version;
  }

  // Reports that a connection attempt failed or that the connection ended.  All outstanding appends
  // will be sent again on the next connection.
  void disconnect(const Failed& why, Instant now);

  // Returns true if next_frame() may have a frame to send.
  bool has_frames(Instant now) const { return has_more() && now >= resume_at_; }

  // Returns the next frame to send, if any.  From then on its appends count as sent.  Requires:
  // is_connected().
  std::optional<std::string> next_frame(Instant now);

  void on_frame(std::string_view frame, Instant now);

  // Passes on the time at which bytes last arrived (Channel::heard_at()), so that a member on a
  // slow link is not abandoned as silent.
  void on_heard(Instant at);

  // Fails the appends whose deadline has passed.
  void expire(Instant now);

  // Abandons the connection, and fails every outstanding append with `why`.
  void fail_all(const Failed& why, Instant now);

  // Abandons the connection if a reply is due and the member has sent none for the timeout
  // ClientOptions::silence.  Before this call, pass all frames that have arrived to on_frame().
  // Otherwise a driver that was busy would blame the member for its own delay.
  void abandon_if_unresponsive(Instant now);

  // Returns the time at which the queue next has work to do even if no frame arrives.
  Instant wake_at(Instant now) const;

  // Call before connecting.  After many failures this asks the seeds for the members, which blocks
  // for at most ClientOptions::connect_deadline, or twice that for a distant seed.  Returns true if
  // it has asked.
  bool search_if_due(Dialer& dialer);

  void check_state() const;

 private:
  struct Pending {
    Payload entry;
    IdempotencyKey key;
    Instant deadline;
    Done done;
    // AppendRequest::after.  It is renewed at each sending unless `sent_before` or `is_repeat`
    // is true.
    std::optional<Position> after{};
    bool is_repeat = false;
    // `sent` is true if the append may have reached a member on the current connection, and
    // `sent_before` if it may have done so on an earlier connection or in an earlier call.
    bool sent = false;
    bool sent_before = false;
    // The most recent error, which is reported if the deadline passes.
    std::shared_ptr<const Failed> refusal{};
    // For a command, the place for its answer.  Null for an append.
    std::shared_ptr<std::string> answer{};
    // StreamOrder::last_sequence, which entries with consecutive keys share.  Null for a repeat.
    std::shared_ptr<const std::uint64_t> last_sequence{};
  };

  std::map<std::uint64_t, Pending>::iterator find(std::uint64_t id);
  bool has_more() const;
  bool has_unanswered() const;
  bool should_ask_first() const;
  std::optional<Position> after_of(const Pending& pending) const;
  decltype(Request::body) pack(std::map<std::uint64_t, Pending>::iterator first);
  std::string ask_status(Instant now);
  void take_status(const Response& response, Instant now);

  void take(const Response& response, Instant now);
  void refused(std::uint64_t id, const Failed& failed, Instant now);
  void send_later(std::uint64_t id, const Failed& failed);
  void hold_back(std::uint64_t id, const Failed& failed, Instant now);
  void fail(std::uint64_t id, Failed failed);
  void finish(std::uint64_t id, const ClientResult<Position>& result);

  Route route_;
  SeedSearch search_;
  bool has_failed_since_search_ = false;
  ChosenPosition chosen_;
  // True while appends wait for the status that renews `chosen_`.
  bool awaits_status_ = false;
  // True if the last status request had StatusRequest::before_write set.
  bool has_asked_first_ = false;
  Duration patience_;
  Random& random_;
  // The number of failed connections since the last successful append.
  std::size_t refusals_ = 0;
  Instant connect_at_;
  // The largest frame that the member accepts, or nullopt while there is no connection.
  std::optional<std::size_t> frame_bytes_max_;
  std::uint16_t version_ = 0;
  // The time since which the queue has been waiting for a reply.  Normally this is the time of the
  // last reply.  If that reply left no request unanswered, it is the time at which the next request
  // was sent.  A request whose deadline has passed still counts as unanswered.
  std::optional<Instant> silent_since_;
  // The outstanding appends by request id.  Ids ascend in the order of the calls of append().
  std::map<std::uint64_t, Pending> pending_;
  // The number of appends in each unanswered request that has more than one.  The key is the id of
  // the request, which is that of its first append.
  std::map<std::uint64_t, std::size_t> counts_;
  std::uint64_t last_id_ = 0;
  // The last key that the queue has drawn.
  IdempotencyKey drawn_;
  // The key and Pending::last_sequence of the last append.
  IdempotencyKey last_key_;
  std::shared_ptr<std::uint64_t> last_sequence_;
  // True after a member has refused an append that is to be sent again.  The member will refuse the
  // appends behind it too, so nothing is sent until it has answered them all.
  bool awaits_answers_ = false;
  // The id of the next append to send.  All lower ids have been sent on this connection.
  std::uint64_t next_to_send_ = 1;
  // Used after the member has reported an overload: the time when sending resumes, and the growing
  // pauses for further overloads.
  Instant resume_at_;
  Backoff overload_;
};

}  // namespace holdfast::protocol_client
