#pragma once

// Tracks the requests that a member has sent to other members, and routes each reply to the code
// that sent the request.
//
// An incarnation numbers the data directories of a member: it is 0 at first, and rises when the
// member replaces a lost disk.

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "protocol/env/state_hash.h"
#include "protocol/env/tracer.h"

#include "protocol/model/messages.h"

namespace holdfast {

// The sender of a reply: its member id, the random number that identifies the current run of its
// process (`boot`), and its incarnation.
//
// Before a member votes under a new incarnation, it announces this to the others.  `knows_voting`
// is the highest incarnation that the *requesting* member has announced, as far as the sender of
// the reply knows.
struct ReplySender {
  NodeId node;
  BootNonce boot;
  Incarnation incarnation{};
  Incarnation knows_voting{};
};

// The requests that this process has opened and not yet closed.  A reply goes to the handler of its
// own request or is dropped.  It is never counted for another request (difference D6 in
// docs/internals/origins.md).
class Requests {
 public:
  using Sink = std::function<void(const ReplySender& from, Message& reply)>;
  // Called when `member` has a new incarnation.  The replies of its earlier incarnations must no
  // longer be counted.
  using Forget = std::function<void(NodeId member)>;
  // Called when the member list has changed.  The request is then closed, and none of its replies
  // count.
  using Ended = std::function<void()>;

  explicit Requests(Tracer& tracer) : tracer_(tracer) {}

  // Opens a request.  `sink` is called for every reply until close().  A request without `ended`
  // stays open when the member list changes, which suits requests whose answers are true under any
  // list, such as requests for chosen values.
  RequestId open(Sink sink, Forget forget, Ended ended = nullptr) {
    const RequestId id{++last_};
    open_.emplace(
        id, Open{.sink = std::move(sink), .forget = std::move(forget), .ended = std::move(ended)});
    return id;
  }

  void close(RequestId id) { open_.erase(id); }

  // Ids are never reused, so a closed request never becomes open again.
  bool is_open(RequestId id) const { return open_.contains(id); }

  void on_reply(const ReplySender& from, RequestId id, Message& reply);
  void on_succession(NodeId member);
  void on_members_changed();

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  // This excludes the state of the sinks: the code that opened a request must hash the replies that
  // it keeps.
  void add_state(StateHash& hash) const;

 private:
  struct Open {
    Sink sink;
    Forget forget;
    Ended ended;
  };

  Tracer& tracer_;
  std::uint64_t last_ = 0;
  std::map<RequestId, Open> open_;
};

// Opens a request and closes it in the destructor, so that it is also closed when a cancelled fiber
// unwinds.
class OpenRequest {
 public:
  OpenRequest(Requests& requests,
              Requests::Sink sink,
              Requests::Forget forget,
              Requests::Ended ended = nullptr)
      : requests_(requests),
        id_(requests.open(std::move(sink), std::move(forget), std::move(ended))) {}

  ~OpenRequest() { requests_.close(id_); }

  OpenRequest(const OpenRequest&) = delete;
  OpenRequest& operator=(const OpenRequest&) = delete;

  RequestId id() const { return id_; }

 private:
  Requests& requests_;
  RequestId id_;
};

}  // namespace holdfast
