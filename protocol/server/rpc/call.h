#pragma once

// The decisions of the calls of the gRPC API (real/endpoints/grpc/holdfast.proto): which requests a
// call passes to the member, what it sends to the client, and how it ends.  A derived class
// supplies the transport, which is gRPC in holdfastd and a model of it in the simulator.
//
// Unless a comment says otherwise, call all functions on the loop's thread, outside a step of the
// node.  A call must be owned by a std::shared_ptr.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/link/live_callbacks.h"
#include "protocol/link/loop.h"
#include "protocol/server/page_budget.h"

namespace holdfast::protocol_server {

class RpcCall;

// The state that all calls at one address share.
class RpcEndpoint {
 public:
  using Answered = std::function<void(const Response&)>;
  // Passes a request to the member, which calls the second argument once.
  using Handle = std::function<void(Request, std::function<void(Response)>)>;

  // `loop` must outlive the endpoint, and the endpoint must outlive every use of its calls.
  RpcEndpoint(Loop& loop, Handle handle) : loop_(loop), handle_(std::move(handle)) {}

  // Makes ask() refuse all further requests with the error kStopping.
  void wind_down() { winding_down_ = true; }

  // Returns the number of writes that are waiting for the member's response.
  std::size_t waiting() const { return waiting_; }

  // Passes `request` to the member in the name of the client of `call`, and the response to
  // `answered`, unless `call` has been destroyed by then.
  void ask(const std::shared_ptr<RpcCall>& call, Request request, Answered answered);

  Loop& loop() { return loop_; }

  // Replaces the endpoint's own budget by that of the machine.  Call it before the first call.
  void share(std::shared_ptr<PageBudget> budget) { page_budget_ = std::move(budget); }

  PageBudget& page_budget() { return *page_budget_; }

  void check_state() const;

 private:
  Loop& loop_;
  const Handle handle_;
  std::shared_ptr<PageBudget> page_budget_ =
      std::make_shared<PageBudget>(loop_, PageBudget::kBytesDefault);
  bool winding_down_ = false;
  std::size_t waiting_ = 0;
  LiveCallbacks requests_;
};

// How a call ends.  The default value means success.
struct RpcEnd {
  std::optional<Failed> failed{};
  // For the error kTruncated: the first position of the log.
  std::optional<Position> begin{};
  bool is_cancelled = false;
};

class RpcCall : public std::enable_shared_from_this<RpcCall> {
 public:
  // The timeout of a request whose client has set no deadline, and the longest timeout.
  static constexpr Duration kTimeout = Duration::seconds(10);
  static constexpr Duration kTimeoutMax = Duration::seconds(3600);

  // May be called on any thread.  `peer` is the identity of the client.
  RpcCall(RpcEndpoint& endpoint, std::shared_ptr<const Peer> peer)
      : endpoint_(endpoint),
        peer_(std::move(peer)) {}

  virtual ~RpcCall() = default;

  RpcCall(const RpcCall&) = delete;
  RpcCall& operator=(const RpcCall&) = delete;

  // Starts the call.  Requires: not ended().
  virtual void begin() = 0;

  // Ends the call because the client has gone.
  void cancel() { end({.is_cancelled = true}); }

  // Ends the call because the member is shutting down.  If this call has passed a write to the
  // member and has not sent the result to the client, the error is kUnknown (outcome unknown).
  // Otherwise the error is kStopping.  Before begin(), it may be called on any thread.
  void stop();

  bool ended() const { return ended_; }

  const std::shared_ptr<const Peer>& peer() const { return peer_; }

  // Requires: not ended().
  virtual void check_state() const {}

 protected:
  using Body = decltype(Request::body);

  // The transport sends the final status.  This is called exactly once.
  virtual void finish(const RpcEnd& how) = 0;
  // The transport returns the time until the client's deadline, or nullopt if there is none.
  virtual std::optional<Duration> time_left() const = 0;

  // The transport returns a name that the calls on one connection share.
  virtual std::string connection() const { return {}; }

  virtual bool owes_outcome() const { return is_writing_; }

  // These two do nothing if the call has ended.  For kTruncated, fail() first asks the member where
  // the log begins.
  void end(const RpcEnd& how);
  void fail(const Failed& failed);

  // Runs `happened` in a later turn of the loop, unless the call has ended by then.  May be called
  // on any thread on which the loop accepts tasks.
  void post(std::function<void()> happened);

  // Sends a request to the member.  `answered` receives the response, unless the call has ended by
  // then.
  void ask(Body body, RpcEndpoint::Answered answered) {
    ask(std::move(body), timeout(), std::move(answered));
  }

  void ask(Body body, Duration timeout, RpcEndpoint::Answered answered);

  Duration timeout() const;

  RpcEndpoint& endpoint() { return endpoint_; }

 private:
  RpcEndpoint& endpoint_;
  const std::shared_ptr<const Peer> peer_;
  bool ended_ = false;
  // True while a write that ask() passed to the member has no response yet.
  bool is_writing_ = false;
};

// A call with one request and one response.
class RpcUnaryCall : public RpcCall {
 public:
  // The body of the client's request, or the error with which the request is rejected.
  using Question = tl::expected<Body, Failed>;

  RpcUnaryCall(RpcEndpoint& endpoint, std::shared_ptr<const Peer> peer, Question question)
      : RpcCall(endpoint, std::move(peer)),
        question_(std::move(question)) {}

  void begin() override;

 protected:
  // The transport keeps a successful response, which it sends with the final status.
  virtual void respond(const Response& response) = 0;

 private:
  Question question_;
};

}  // namespace holdfast::protocol_server
