#pragma once

// Lets any member accept writes and send them on to the coordinator, for clients that do not follow
// redirects.
//
// Writes that succeed are in the log in the order in which they arrived here.  Three rules ensure
// this.  First, all writes go to one member at a time, the target.  Second, when the target
// changes, the new target gets nothing until the old one has answered all its writes.  Third, a
// refused write is sent again only if it is certain that no later write is in the log.
//
// A write whose outcome is unknown is never sent again; its client decides what to do.  A forwarded
// write is not forwarded a second time, so there are no cycles.
//
// A listener (a machine that keeps a copy of the log but does not vote) is not told who the
// coordinator is.  It tries the members in turn, and follows their redirects.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/node.h"
#include "protocol/server/client_connection.h"
#include "protocol/server/dispatcher.h"

namespace holdfast::protocol_server {

class Forwarder {
 public:
  struct Settings {
    // The maximum number of writes in progress.
    std::size_t writes_max = 0;
    // If true, a listener redirects all writing clients.
    bool listener_refuses_writes = false;
  };

  // The references must outlive the forwarder, and the node's fibers must end before it is
  // destroyed.
  Forwarder(const Node& node,
            Dispatcher& dispatcher,
            const ClientConnection::Context& context,
            Settings settings);

  // Forwards the request if it is a write with Request::forward set, and otherwise gives it to the
  // dispatcher, which runs requests on this member.  The rules of Server::handle() (server.h)
  // apply.  A hand-over to this member is forwarded too; if the coordinator does not answer it,
  // this member runs an election.
  void handle(Request request, Dispatcher::Reply reply);

  // The number of clients' requests in progress.
  std::size_t writes() const { return writes_.size() - further_parts_; }

  // The number of writes that were sent to other members so far.
  std::uint64_t forwarded() const { return forwarded_; }

  // True if forwarded writes wait for a coordinator that has reported progress lately.
  bool are_writes_moving() const;

  void check_state() const;

 private:
  struct Write {
    Request request;
    Dispatcher::Reply reply;
    Instant deadline;
    bool is_sent = false;
    // The most recent refusal of this write.  The client receives it if the deadline passes.
    std::optional<Failed> refusal{};
    // True for the entries of a split request, except the first.
    bool is_further_part = false;
  };

  bool is_local() const { return target_ == NodeId{}; }

  bool listens() const { return node_.is_ready() && node_.listener().listens(); }

  bool only_redirects(const Request& request) const;
  void redirect(Request request, Dispatcher::Reply reply);
  void ask_for_role(Request request, Dispatcher::Reply reply);
  void enqueue(Request request, Dispatcher::Reply reply);
  NodeId wanted_target();
  void guess_again(std::optional<NodeId> named);
  void check();
  void schedule_check(Instant then);
  void expire();
  void on_moved();
  void restart_timeouts();
  void advance();
  void resend_refused();
  bool is_reached();
  bool may_send(const Write& write);
  void on_guess_answered(const Response& response);
  bool send(std::uint64_t number, Write& write);
  void split(std::uint64_t number);
  void on_answer(std::uint64_t number, Response response);
  void disconnect(const std::string& why);
  void finish(std::uint64_t number, decltype(Response::body) answer);
  Failed unknown(const std::string& why) const;
  Failed not_coordinator(std::optional<NodeId> coordinator, const std::string& why) const;

  const Node& node_;
  Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  const Settings settings_;
  // The unanswered writes, by a number that gives their order of arrival.  A write with several
  // entries takes a number for each, in case it has to be split.
  std::map<std::uint64_t, Write> writes_;
  std::uint64_t last_ = 0;
  std::size_t further_parts_ = 0;
  // The writes with a number below `next_` were sent to `target_`; `unanswered_` of them still wait
  // for a response.
  std::uint64_t next_ = 1;
  std::size_t unanswered_ = 0;
  // The number of the latest write that may be in the log.
  std::uint64_t last_written_ = 0;
  // True if the target has refused a write.  Nothing more is sent until all sent writes are
  // answered.
  bool is_refused_ = false;
  Instant resume_at_;
  // The member to which writes go.  0 stands for this member's own dispatcher.  This member's id is
  // not used for that purpose: if this member was removed, its id may belong to another machine.
  NodeId target_;
  // On a listener, the member that is presumed to be the coordinator.
  NodeId guess_;
  // On a listener: whether the member on the present connection has been asked if it is the
  // coordinator (kAsked), and has answered without denying it (kConfirmed).
  enum class Guess : std::uint8_t { kUnchecked, kAsked, kConfirmed };
  Guess guess_state_ = Guess::kUnchecked;
  std::unique_ptr<ClientConnection> connection_;
  // The time at which the target's present silence began.  It is reset by each response or report
  // of progress, and by sending a write while no other write is unanswered.
  Instant heard_at_;
  // Like `heard_at_`, except that a write counts as unanswered until the target responds, even if
  // the write has already timed out in this forwarder.  `responses_due_` is the number of such
  // unanswered writes on the connection.
  Instant silent_since_;
  std::size_t responses_due_ = 0;
  // When the target last reported progress on the present connection.
  std::optional<Instant> moved_at_;
  // For the present series of failed attempts to connect: when the first and the last attempt
  // began, and the last error.
  std::optional<Instant> calling_since_;
  Instant called_at_;
  std::string last_error_;
  std::uint64_t forwarded_ = 0;
  Instant check_at_;
  Timer timer_;
};

}  // namespace holdfast::protocol_server
