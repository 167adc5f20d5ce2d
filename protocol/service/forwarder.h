#pragma once

// Takes writes at any member to the one that coordinates, for clients that follow no redirects.
//
// Writes that succeed are in the log in the order in which they came here: all go to one member at
// a time, the next one gets nothing until that has answered them all, and a refused write is sent
// again only if no later one may have been written.  A write whose outcome is unknown is never sent
// again; its client decides.  Nothing is passed on twice, so there are no circles.
//
// A listener does not hear who coordinates.  It tries the members in turn, and follows their
// redirects.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/node.h"
#include "protocol/service/client_connection.h"
#include "protocol/service/dispatcher.h"

namespace holdfast::protocol_service {

class Forwarder {
 public:
  // What is given by reference outlives it; the node's fibers end before it.
  Forwarder(const Node& node,
            Dispatcher& dispatcher,
            const ClientConnection::Context& context,
            std::size_t writes_max);

  // As Dispatcher::handle(), which gets all but the writes with Request::forward.
  void handle(Request request, Dispatcher::Reply reply);

  // The coordinator takes a listener for a member, so a listener that cannot tell what a client may
  // do must not write for it.  While `is_checked` says no, such clients are sent to the
  // coordinator.
  void require_of_listener(std::function<bool()> checks_roles) {
    checks_roles_ = std::move(checks_roles);
  }

  std::size_t writes() const { return writes_.size(); }

  // How many were sent to other members so far.
  std::uint64_t forwarded() const { return forwarded_; }

 private:
  struct Write {
    Request request;
    Dispatcher::Reply reply;
    Instant deadline;
    bool is_sent = false;
    // The last one, which the client gets at the deadline.
    std::optional<Failed> refusal{};
  };

  bool is_local() const { return target_ == NodeId{}; }

  bool listens() const { return node_.is_ready() && node_.listener().listens(); }

  bool only_redirects(const Request& request) const;
  void redirect(Request request, Dispatcher::Reply reply);
  void enqueue(Request request, Dispatcher::Reply reply);
  NodeId wanted_target();
  void guess_again(std::optional<NodeId> named);
  void check();
  void schedule_check(Instant then);
  void expire();
  void advance();
  void begin_again();
  bool is_reached();
  bool send(std::uint64_t number, Write& write);
  void on_answer(std::uint64_t number, Response response);
  void disconnect(const std::string& why);
  void finish(std::uint64_t number, decltype(Response::body) answer);
  Failed unknown(const std::string& why) const;
  Failed not_coordinator(std::optional<NodeId> coordinator, const std::string& why) const;

  const Node& node_;
  Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  const std::size_t writes_max_;
  std::function<bool()> checks_roles_ = [] { return true; };
  // By the order in which they came.
  std::map<std::uint64_t, Write> writes_;
  std::uint64_t last_ = 0;
  // Those below were sent to `target_`, and so many of them are not answered.
  std::uint64_t next_ = 1;
  std::size_t unanswered_ = 0;
  // The last one that may be in the log.
  std::uint64_t last_written_ = 0;
  // The target has refused one: nothing more is sent until all are answered.
  bool is_refused_ = false;
  Instant resume_at_;
  // 0: the dispatcher.  A removed member's own id may be another machine's.
  NodeId target_;
  // Whom a listener takes for the coordinator.
  NodeId guess_;
  std::unique_ptr<ClientConnection> connection_;
  // When the target last answered, or began to owe an answer.
  Instant heard_at_;
  // The same, but writes whose time is up count as well, and so many answers are owed on the line.
  Instant silent_since_;
  std::size_t responses_due_ = 0;
  // Of the calls in a row that did not get through: the first, the last, and why.
  std::optional<Instant> calling_since_;
  Instant called_at_;
  std::string last_error_;
  std::uint64_t forwarded_ = 0;
  Instant check_at_;
  Timer timer_;
};

}  // namespace holdfast::protocol_service
