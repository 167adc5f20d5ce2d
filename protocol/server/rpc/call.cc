#include "protocol/server/rpc/call.h"

#include <algorithm>
#include <variant>

#include "protocol/env/check.h"

#include "protocol/client/request_traits.h"

namespace holdfast::protocol_server {
namespace {

bool is_awaited_at_shutdown(const Request& request) {
  return traits_of(request).at_shutdown == RequestTraits::AtShutdown::kAwaited;
}

Failed stopping() {
  return {.kind = ErrorKind::kStopping,
          .text = "this member is shutting down; ask another one",
          .cause = ErrorCause::kShuttingDown};
}

}  // namespace

void RpcEndpoint::ask(const std::shared_ptr<RpcCall>& call, Request request, Answered answered) {
  if (winding_down_) return answered({0, stopping()});
  const bool writes = is_awaited_at_shutdown(request);
  waiting_ += writes ? 1 : 0;
  request.forward = true;
  request.peer = call->peer();
  handle_(std::move(request),
          [this,
           writes,
           token = requests_.token(),
           weak = std::weak_ptr(call),
           answered = std::move(answered)](const Response& response) {
            HOLDFAST_CHECK(!writes || waiting_ > 0);
            waiting_ -= writes ? 1 : 0;
            if (const auto alive = weak.lock()) answered(response);
          });
}

void RpcEndpoint::check_state() const {
  HOLDFAST_CHECK(waiting_ <= requests_.count(), waiting_, requests_.count());
}

void RpcCall::end(const RpcEnd& how) {
  if (!std::exchange(ended_, true)) finish(how);
}

void RpcCall::fail(const Failed& failed) {
  if (ended_) return;
  if (failed.kind != ErrorKind::kTruncated) return end({failed});
  if (failed.gap) return end({failed, failed.gap->last.next()});
  ask(StatusRequest{}, [this, failed](const Response& response) {
    const auto* const status = std::get_if<MemberStatus>(&response.body);
    if (status == nullptr) return end({std::get<Failed>(response.body)});
    if (failed.position < status->begin) return end({failed, status->begin});
    // The coordinator has refused to protect a position from truncation (a hold), because it is
    // already truncated.  This member has not learned that truncation yet, so it catches up first.
    ask(CatchupRequest{}, [this, failed](const Response& caught_up) {
      const auto* const other = std::get_if<Failed>(&caught_up.body);
      other == nullptr ? fail(failed) : end({*other});
    });
  });
}

void RpcCall::stop() {
  if (!owes_outcome()) return fail(stopping());
  fail({.kind = ErrorKind::kUnknown,
        .text = "outcome unknown: the write may already be in the log, or may still be added: this "
                "member is shutting down; repeat it at another one, an append with the same key",
        .cause = ErrorCause::kStoppedDuringCall});
}

void RpcCall::post(std::function<void()> happened) {
  endpoint_.loop().post([self = shared_from_this(), happened = std::move(happened)] {
    if (!self->ended_) happened();
  });
}

Duration RpcCall::timeout() const {
  return std::clamp(time_left().value_or(kTimeout), Duration::milliseconds(1), kTimeoutMax);
}

void RpcCall::ask(Body body, Duration timeout, RpcEndpoint::Answered answered) {
  Request request{
      .id = 0, .patience = timeout, .body = std::move(body), .waits_while_moving = !time_left()};
  is_writing_ = is_awaited_at_shutdown(request);
  endpoint_.ask(shared_from_this(),
                std::move(request),
                [this, answered = std::move(answered)](const Response& response) {
                  is_writing_ = false;
                  if (!ended_) answered(response);
                });
}

void RpcUnaryCall::begin() {
  if (!question_) return fail(question_.error());
  ask(std::move(*question_), [this](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    respond(response);
    end({});
  });
}

}  // namespace holdfast::protocol_server
