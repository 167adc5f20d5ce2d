#include "protocol/server/forwarder.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/env/check.h"

#include "protocol/client/append_many.h"
#include "protocol/client/dialer.h"
#include "protocol/client/request_traits.h"
#include "protocol/model/points.h"

namespace holdfast::protocol_server {
namespace {

// The forwarder checks its writes this many times per heartbeat interval, and pauses for one such
// period before it sends refused writes again.
constexpr int kPauseParts = 8;
// After this many election timeouts, a dead coordinator would have been replaced.  So if this
// member still cannot reach the coordinator, it redirects clients there.  A non-voting machine (a
// listener) gives up on a silent member after the same time.
constexpr int kCallingTimeouts = 3;
// The coordinator gets this many election timeouts to hand over.  After that, this member runs an
// election without its help.
constexpr int kHandOverTimeouts = 2;

// A listener has to guess the coordinator.  The status request that checks the guess can use the id
// 0, because writes are numbered from 1.
constexpr std::uint64_t kGuessId = 0;

Instant deadline_of(const Request& request, Instant now) {
  return now + (request.patience - request.patience / kTimeoutParts);
}

bool has_large_entry(const Request& request) {
  const auto* const append = std::get_if<AppendRequest>(&request.body);
  const auto* const submit = std::get_if<SubmitRequest>(&request.body);
  if (append == nullptr && submit == nullptr) return false;
  return is_worth_asking_first((append != nullptr ? append->entry : submit->command)->size(),
                               std::numeric_limits<std::size_t>::max());
}

bool is_write(const Request& request) {
  return traits_of(request).forwarding == RequestTraits::Forwarding::kToCoordinator;
}

const char* why_redirected(const Request& request) {
  return is_write(request) ? "this listener has member.listener_writes = \"refuse\"; ask a member"
                           : "this machine has no vote; ask the coordinator";
}

// True if nothing was written and another coordinator will take the write.  An error about this
// member's own state goes to the client instead, which may know a better member.
bool is_worth_another_try(ErrorKind kind, bool is_local) {
  if (kind == ErrorKind::kNotCoordinator || kind == ErrorKind::kLostElection) return true;
  return !is_local && (kind == ErrorKind::kStopping || kind == ErrorKind::kNotReady ||
                       kind == ErrorKind::kNotVoting);
}

// True if the coordinator has neither carried out nor refused the forwarded request.
bool is_unanswered(const Response& response) {
  const auto* const failed = std::get_if<Failed>(&response.body);
  return failed != nullptr &&
         (failed->kind == ErrorKind::kDeadline || failed->kind == ErrorKind::kUnknown ||
          failed->kind == ErrorKind::kNotCoordinator);
}

template <typename Map, typename Wanted>
std::vector<std::uint64_t> numbers_of(const Map& writes, const Wanted& wanted) {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, write] : writes)
    if (wanted(number, write)) numbers.push_back(number);
  return numbers;
}

}  // namespace

Forwarder::Forwarder(const Node& node,
                     Dispatcher& dispatcher,
                     const ClientConnection::Context& context,
                     Settings settings)
    : node_(node),
      dispatcher_(dispatcher),
      context_(context),
      settings_(std::move(settings)),
      timer_(context.loop, [this] { check(); }) {}

void Forwarder::handle(Request request, Dispatcher::Reply reply) {
  if (request.forward && only_redirects(request))
    return redirect(std::move(request), std::move(reply));
  const auto* const hand_over = std::get_if<HandOverRequest>(&request.body);
  if (request.forward && hand_over != nullptr && hand_over->to == node_.options().self &&
      !listens()) {
    return ask_for_role(std::move(request), std::move(reply));
  }
  if (!request.forward || !is_write(request))
    return dispatcher_.handle(std::move(request), std::move(reply));
  enqueue(std::move(request), std::move(reply));
}

// Handles a hand-over to this member.  The coordinator is asked first, so that it can finish its
// writes.  Only if it does not answer does this member run an election.
void Forwarder::ask_for_role(Request request, Dispatcher::Reply reply) {
  const Instant end = context_.loop.now() + request.patience;
  Request first = request;
  first.patience = std::min(request.patience, node_.options().election_timeout * kHandOverTimeouts);
  const bool has_time = first.patience < request.patience;
  enqueue(
      std::move(first),
      [=, this, request = std::move(request), reply = std::move(reply)](Response response) {
        Request second = request;
        second.patience = end - context_.loop.now();
        if (!has_time || second.patience < Duration::milliseconds(1) || !is_unanswered(response)) {
          return reply(std::move(response));
        }
        dispatcher_.handle(std::move(second), reply);
      });
}

bool Forwarder::only_redirects(const Request& request) const {
  if (!listens()) return false;
  if (traits_of(request).forwarding == RequestTraits::Forwarding::kListenerRedirects) return true;
  return is_write(request) && settings_.listener_refuses_writes;
}

// The request is replaced by a status request, whose response names the coordinator for the client.
void Forwarder::redirect(Request request, Dispatcher::Reply reply) {
  const char* const why = why_redirected(request);
  request.body = StatusRequest{};
  enqueue(std::move(request), [this, why, reply = std::move(reply)](const Response& response) {
    const auto* const status = std::get_if<MemberStatus>(&response.body);
    reply({response.id,
           not_coordinator(status == nullptr ? std::nullopt : status->coordinator, why)});
  });
}

void Forwarder::enqueue(Request request, Dispatcher::Reply reply) {
  // The limit `writes_max` counts entries, and one request may hold several.  Each entry uses up
  // one of the sequence numbers that are the keys of `writes_`.  So the entries are summed only if
  // the range of numbers in use is large enough to reach the limit.
  std::size_t entries = writes_.size();
  if (entries > 0 && entries < settings_.writes_max &&
      last_ + 1 - writes_.begin()->first >= settings_.writes_max) {
    for (const auto& each : writes_)
      entries += std::max<std::size_t>(appends_in(each.second.request), 1) - 1;
  }
  if (entries >= settings_.writes_max) {
    return reply({request.id,
                  Failed{.kind = ErrorKind::kOverloaded,
                         .text = "too many requests in progress on this member; retry",
                         .cause = ErrorCause::kTooManyRequests}});
  }
  const Instant deadline = deadline_of(request, context_.loop.now());
  request.forward = false;
  const std::uint64_t number = last_ + 1;
  last_ += std::max<std::size_t>(appends_in(request), 1);
  writes_.emplace_hint(
      writes_.end(), number, Write{std::move(request), std::move(reply), deadline});
  advance();
}

void Forwarder::schedule_check(Instant then) {
  if (timer_.is_set() && check_at_ <= then) return;
  timer_.set(check_at_ = then);
}

void Forwarder::check() {
  expire();
  advance();
}

// Fails the writes whose deadline has passed, except for writes in this member's dispatcher, which
// enforces their deadlines itself.
void Forwarder::expire() {
  const Instant now = context_.loop.now();
  const auto is_late = [&](std::uint64_t, const Write& write) {
    return write.deadline <= now && !(write.is_sent && is_local());
  };
  for (const std::uint64_t number : numbers_of(writes_, is_late)) {
    node_.ports().tracer.reach(Point::kForwardExpired);
    const Write& write = writes_.at(number);
    finish(number,
           write.is_sent
               ? unknown("no answer in time")
               : write.refusal.value_or(Failed{
                     .kind = ErrorKind::kDeadline,
                     .text = "nothing written: this member did not reach the coordinator in time",
                     .cause = ErrorCause::kNotForwarded}));
  }
}

// Called when the target reports progress.  The timeouts of the sent writes start again, as they do
// at the clients, which get such reports too.  Otherwise the writes would end with an unknown
// outcome, and the clients would send their entries a second time.
void Forwarder::on_moved() {
  const Instant now = context_.loop.now();
  moved_at_ = heard_at_ = silent_since_ = now;
  for (auto& [number, write] : writes_) {
    if (write.is_sent && write.request.waits_while_moving)
      write.deadline = deadline_of(write.request, now);
  }
}

bool Forwarder::are_writes_moving() const {
  return connection_ != nullptr && unanswered_ > 0 && moved_at_ &&
         context_.loop.now() < *moved_at_ + node_.options().election_timeout;
}

void Forwarder::advance() {
  if (writes_.empty()) return;
  const NodeOptions& options = node_.options();
  const Instant now = context_.loop.now();
  schedule_check(now + options.heartbeat_interval / kPauseParts);
  if (listens() && responses_due_ > 0 &&
      now >= silent_since_ + options.election_timeout * kCallingTimeouts) {
    disconnect("it has stopped answering");
  }
  const NodeId wanted = wanted_target();
  if (wanted != target_ && !is_local() && now >= heard_at_ + options.election_timeout) {
    disconnect("it has stopped answering");
  }
  if (wanted != target_ || is_refused_) {
    if (unanswered_ > 0) return;
    resend_refused();
  }
  if (wanted != target_) {
    target_ = wanted;
    connection_ = nullptr;
    responses_due_ = 0;
    calling_since_.reset();
    resume_at_ = now;
  }
  if (!is_reached() || now < resume_at_) return;
  // Each iteration looks the write up again, because send() may finish writes and remove them.
  for (auto at = writes_.lower_bound(next_); at != writes_.end() && !is_refused_;
       at = writes_.lower_bound(next_)) {
    const std::uint64_t number = at->first;
    if (!may_send(at->second) || !send(number, at->second)) return;
    next_ = number + 1;
  }
}

// Returns the member to which writes should be sent.  The id 0 means this member's own dispatcher,
// which runs them if this member coordinates, and waits for a coordinator if none is known.
NodeId Forwarder::wanted_target() {
  if (!listens()) {
    return node_.coordinating() ? NodeId{} : node_.coordinator().value_or(NodeId{});
  }
  if (!node_.members().contains(guess_)) guess_ = node_.members().now().members.front();
  return guess_;
}

// A listener (a machine without a vote) has to guess the coordinator.  This picks another member
// after the last guess has refused a write or failed.  `named` is the coordinator that it named.
void Forwarder::guess_again(std::optional<NodeId> named) {
  if (!listens() || guess_ != target_) return;
  if (named && *named != target_ && node_.members().contains(*named)) {
    guess_ = *named;
    return;
  }
  const std::vector<NodeId>& members = node_.members().now().members;
  const auto next = std::ranges::upper_bound(members, target_);
  guess_ = next == members.end() ? members.front() : *next;
}

// Prepares to send the refused writes again.  A write fails instead if a later write may be in the
// log, because sending it would break the order.
void Forwarder::resend_refused() {
  HOLDFAST_REQUIRE(unanswered_ == 0, unanswered_);
  const auto is_overtaken = [this](std::uint64_t number, const Write&) {
    return number < last_written_;
  };
  for (const std::uint64_t number : numbers_of(writes_, is_overtaken)) {
    node_.ports().tracer.reach(Point::kForwardOvertaken);
    finish(number,
           Failed{.kind = ErrorKind::kLostElection,
                  .text = "nothing written: the coordinator changed; retry"});
  }
  next_ = 0;
  if (std::exchange(is_refused_, false)) {
    resume_at_ = context_.loop.now() + node_.options().heartbeat_interval / kPauseParts;
  }
}

bool Forwarder::is_reached() {
  if (is_local() || (connection_ != nullptr && connection_->is_up())) return true;
  const Instant now = context_.loop.now();
  const Duration patience = node_.options().election_timeout * kCallingTimeouts;
  if (connection_ == nullptr && now >= resume_at_) {
    if (!calling_since_ || now > called_at_ + context_.call_deadline + patience)
      calling_since_ = now;
    called_at_ = now;
    moved_at_.reset();
    guess_state_ = Guess::kUnchecked;
    // Each further attempt to connect gets more time, up to twice as much, because the link may
    // have been too slow for the last one.
    ClientConnection::Context context = context_;
    context.call_deadline =
        std::min(context_.call_deadline + (now - *calling_since_), context_.call_deadline * 2);
    connection_ = std::make_unique<ClientConnection>(
        context,
        target_,
        ClientConnection::Events{.up =
                                     [this] {
                                       calling_since_.reset();
                                       const auto is_large = [](const auto& each) {
                                         return has_large_entry(each.second.request);
                                       };
                                       if (std::ranges::any_of(writes_, is_large))
                                         restart_timeouts();
                                       advance();
                                     },
                                 .answered =
                                     [this](Response response) {
                                       responses_due_ -= std::min<std::size_t>(responses_due_, 1);
                                       silent_since_ = context_.loop.now();
                                       const std::uint64_t number = response.id;
                                       if (number == kGuessId) return on_guess_answered(response);
                                       on_answer(number, std::move(response));
                                     },
                                 .ended = [this](const std::string& why) { disconnect(why); },
                                 .moved = [this] { on_moved(); }});
  }
  if (!calling_since_ || now < *calling_since_ + patience) return false;
  // The earlier attempts to connect may have failed for a reason that is gone.  So an attempt that
  // has just begun gets one heartbeat interval before the writes are refused.
  if (connection_ != nullptr && now < called_at_ + node_.options().heartbeat_interval) return false;
  const Failed refusal = not_coordinator(
      target_,
      "member " + std::to_string(int{target_.value}) +
          " coordinates, and this member cannot call its client address: " + last_error_);
  node_.ports().tracer.reach(Point::kForwardUnreachable);
  while (!writes_.empty())
    finish(writes_.begin()->first, refusal);
  return false;
}

// Before a listener sends a large entry, it checks that the member it has guessed is really the
// coordinator.  Any other member would refuse the entry only after all of it has arrived.
bool Forwarder::may_send(const Write& write) {
  if (!listens() || guess_state_ == Guess::kConfirmed || !has_large_entry(write.request))
    return true;
  const Request question{.id = kGuessId,
                         .patience = node_.options().election_timeout,
                         .body = StatusRequest{.before_write = true}};
  if (guess_state_ == Guess::kUnchecked && connection_->send(question).value_or(false)) {
    guess_state_ = Guess::kAsked;
    if (responses_due_++ == 0) silent_since_ = context_.loop.now();
  }
  return false;
}

void Forwarder::on_guess_answered(const Response& response) {
  heard_at_ = context_.loop.now();
  const auto* const failed = std::get_if<Failed>(&response.body);
  const bool is_wrong = failed != nullptr && is_worth_another_try(failed->kind, false);
  guess_state_ = is_wrong ? Guess::kUnchecked : Guess::kConfirmed;
  if (is_wrong) return guess_again(failed->coordinator);
  restart_timeouts();
  advance();
}

// Gives the waiting writes their full timeouts again.  On a distant or busy link, finding the
// coordinator and connecting to it uses up most of their time.  They would expire as soon as they
// are sent, and their clients would send the entries again.
void Forwarder::restart_timeouts() {
  moved_at_ = context_.loop.now();
  for (auto& [number, write] : writes_)
    if (write.request.waits_while_moving) write.deadline = deadline_of(write.request, *moved_at_);
}

// Returns false if the connection's send queue is full.
bool Forwarder::send(std::uint64_t number, Write& write) {
  HOLDFAST_REQUIRE(!write.is_sent, number);
  // While the write waited, this machine may have been removed from the members, and may now have
  // to redirect the client instead of forwarding the write.
  if (only_redirects(write.request)) {
    finish(number, not_coordinator(target_, why_redirected(write.request)));
    return true;
  }
  const Instant now = context_.loop.now();
  Request request = write.request;
  request.id = number;
  request.patience = std::max(write.deadline - now, Duration::milliseconds(1));
  if (!is_local()) {
    const auto sent = connection_->send(request);
    if (!sent && appends_in(request) > 1) {
      split(number);
      return send(number, writes_.at(number));
    }
    if (!sent) finish(number, sent.error());
    if (!sent || !*sent) return !sent;
    if (is_write(request)) forwarded_ += std::max<std::size_t>(appends_in(request), 1);
    if (responses_due_++ == 0) silent_since_ = now;
  }
  write.is_sent = true;
  if (unanswered_++ == 0) heard_at_ = now;
  if (!is_local()) return true;
  request.patience = request.patience + request.patience / (kTimeoutParts - 1);
  dispatcher_.handle(std::move(request),
                     [this, number](Response response) { on_answer(number, std::move(response)); });
  return true;
}

// Splits a request with several appends into single appends, for a coordinator that runs an older
// release or has a smaller limit on message sizes.
void Forwarder::split(std::uint64_t number) {
  Write whole = std::move(writes_.extract(number).mapped());
  HOLDFAST_CHECK(!whole.is_sent && !whole.is_further_part, number);
  node_.ports().tracer.reach(Point::kForwardSplit);
  const AppendRequest all = std::get<AppendRequest>(std::move(whole.request.body));

  struct Parts {
    std::vector<AppendOutcome> outcomes;
    std::size_t missing;
    Dispatcher::Reply reply;
  };

  const auto parts = std::make_shared<Parts>(
      Parts{std::vector<AppendOutcome>(all.count()), all.count(), std::move(whole.reply)});
  for (std::size_t i = 0; i < all.count(); ++i) {
    StreamOrder order = all.order;
    if (i > 0 && order != StreamOrder{}) order.follows = all.at(i - 1).key;
    if (all.at(i).key != IdempotencyKey{all.key.client, all.key.sequence + i})
      order.last_sequence = 0;
    whole.request.body = AppendRequest{all.at(i).bytes, all.at(i).key, all.after, {}, order};
    whole.reply = [parts, i](const Response& response) {
      HOLDFAST_CHECK(parts->missing > 0);
      parts->outcomes[i] = outcomes_of(response, 1).front();
      if (--parts->missing == 0) parts->reply({response.id, reply_of(std::move(parts->outcomes))});
    };
    whole.is_further_part = i > 0;
    HOLDFAST_CHECK(!writes_.contains(number + i), number, i);
    writes_.emplace(number + i, whole);
  }
  further_parts_ += all.more.size();
}

// This may be called from inside an event handler of the node, so further writes are sent later,
// from the timer.
void Forwarder::on_answer(std::uint64_t number, Response response) {
  heard_at_ = context_.loop.now();
  const auto found = writes_.find(number);
  if (found == writes_.end() || !found->second.is_sent) return;
  auto* const failed = std::get_if<Failed>(&response.body);
  if (failed != nullptr && is_worth_another_try(failed->kind, is_local())) {
    node_.ports().tracer.reach(Point::kForwardRefused);
    guess_again(failed->coordinator);
    found->second.is_sent = false;
    found->second.refusal = std::move(*failed);
    HOLDFAST_CHECK(unanswered_ > 0);
    --unanswered_;
    is_refused_ = true;
  } else {
    finish(number, std::move(response.body));
  }
  if (unanswered_ == 0 && !writes_.empty()) schedule_check(context_.loop.now());
}

void Forwarder::disconnect(const std::string& why) {
  last_error_ = why;
  connection_ = nullptr;
  responses_due_ = 0;
  guess_again(std::nullopt);
  resume_at_ = context_.loop.now() + node_.options().heartbeat_interval / 2;
  const auto is_sent = [](std::uint64_t, const Write& write) { return write.is_sent; };
  for (const std::uint64_t number : numbers_of(writes_, is_sent))
    finish(number, unknown(last_error_));
}

void Forwarder::finish(std::uint64_t number, decltype(Response::body) answer) {
  const auto finished = writes_.extract(number);
  HOLDFAST_REQUIRE(!finished.empty(), number);
  const Write& write = finished.mapped();
  HOLDFAST_CHECK(!write.is_sent || unanswered_ > 0);
  HOLDFAST_CHECK(!write.is_further_part || further_parts_ > 0);
  if (write.is_sent) --unanswered_;
  if (write.is_further_part) --further_parts_;
  HOLDFAST_CHECK(unanswered_ <= writes_.size(), unanswered_, writes_.size());
  const auto* const failed = std::get_if<Failed>(&answer);
  if (failed == nullptr || failed->kind == ErrorKind::kUnknown)
    last_written_ = std::max(last_written_, number);
  write.reply({write.request.id, std::move(answer)});
}

Failed Forwarder::unknown(const std::string& why) const {
  return {.kind = ErrorKind::kUnknown,
          .text =
              "outcome unknown: the entry may already be in the log, or may still be added: it "
              "was passed on to member " +
              std::to_string(int{target_.value}) + ": " + why,
          .cause = ErrorCause::kLostAfterForwarding};
}

Failed Forwarder::not_coordinator(std::optional<NodeId> coordinator, const std::string& why) const {
  return {.kind = ErrorKind::kNotCoordinator,
          .text = "nothing written: " + why,
          .coordinator = coordinator,
          .members =
              node_.members().list() ? dispatcher_.members().members : std::vector<ListedClient>()};
}

void Forwarder::check_state() const {
  std::size_t sent = 0;
  std::size_t parts = 0;
  for (const auto& [number, write] : writes_) {
    HOLDFAST_CHECK(number <= last_, number, last_);
    if (write.is_sent) ++sent;
    if (write.is_further_part) ++parts;
  }
  HOLDFAST_CHECK(sent == unanswered_, sent, unanswered_);
  HOLDFAST_CHECK(parts == further_parts_, parts, further_parts_);
  HOLDFAST_CHECK(writes_.empty() || timer_.is_set(), writes_.size());
  HOLDFAST_CHECK(is_local() || unanswered_ <= responses_due_, unanswered_, responses_due_);
  HOLDFAST_CHECK(is_local() || unanswered_ == 0 || silent_since_ <= heard_at_, unanswered_);
  HOLDFAST_CHECK(!calling_since_ || *calling_since_ <= called_at_, called_at_);
  if (connection_ == nullptr) {
    HOLDFAST_CHECK(responses_due_ == 0, responses_due_);
    return;
  }
  HOLDFAST_CHECK(!is_local());
  HOLDFAST_CHECK(guess_state_ != Guess::kAsked || responses_due_ > 0);
  HOLDFAST_CHECK(!connection_->is_up() || !calling_since_);
  // Neither silence nor progress carries over from an earlier connection.
  HOLDFAST_CHECK(responses_due_ == 0 || silent_since_ >= called_at_, silent_since_, called_at_);
  HOLDFAST_CHECK(!moved_at_ || *moved_at_ >= called_at_, called_at_);
  connection_->check_state();
}

}  // namespace holdfast::protocol_server
