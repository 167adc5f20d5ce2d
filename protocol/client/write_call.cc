#include "protocol/client/write_call.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/causes.h"
#include "protocol/client/codec.h"
#include "protocol/model/points.h"

namespace holdfast::protocol_client {
namespace {

// A query is given up after this many connections have ended, because it may be killing members: a
// member that runs out of memory dies without an answer.  A single ended connection is more likely
// an ordinary failure.
constexpr int kEndedConnectionsMax = 2;

// Waits for the response to either of two requests.
ClientResult<Response> receive_either(Channel& channel,
                                      std::uint64_t first_id,
                                      Instant until,
                                      const WaitExtension& extension) {
  const auto broken = [](std::string why) {
    return tl::unexpected(Failed{.kind = ErrorKind::kBroken, .text = std::move(why)});
  };
  Frame frame;
  if (auto wrong = channel.receive_extended(frame, until, extension); !wrong.empty())
    return broken(std::move(wrong));
  auto response = decode_response(*frame);
  if (!response) return broken(response.error());
  if (response->id - first_id > 1) return broken("reply with an unknown request id");
  return std::move(*response);
}

tl::unexpected<Failed> not_repeated(const std::string& why) {
  return tl::unexpected(Failed{.kind = ErrorKind::kUnknown,
                               .text = why + "; the query is not sent to another member"});
}

}  // namespace

WriteCall::WriteCall(Route& route, const Request& request, Instant deadline)
    : route_(route),
      deadline_(deadline),
      repeat_(traits_of(request).repeat) {}

Duration WriteCall::patience(Instant now) const {
  using enum RequestTraits::Repeat;
  const Duration left = deadline_ - now;
  // Each attempt of a query gets more time than the one before, because a replicated service that
  // lags must apply the log before it can begin the query.
  if (repeat_ == kAsQuery)
    return std::min(left, route_.options().silence * static_cast<std::int64_t>(attempts_ + 1));
  return repeat_ == kAlways ? std::min(left, route_.options().silence) : left;
}

ClientResult<Instant> WriteCall::on_failure(Failed failed, Instant now, Random& random) {
  using enum RequestTraits::Repeat;
  // After an unknown outcome, a request that changes the cluster's settings is repeated only if the
  // coordinator itself has reported that outcome.  Otherwise the first attempt may still be on its
  // way, and could undo a later change.
  const bool is_repeatable =
      repeat_ == kAlways || (repeat_ == kIfCoordinatorAnswered &&
                             failed.kind == ErrorKind::kUnknown && !route_.forwards());
  if (failed.kind == ErrorKind::kBroken)
    failed.kind = repeat_ == kAsQuery ? ErrorKind::kUnreachable : ErrorKind::kUnknown;
  if (failed.kind == ErrorKind::kUnknown) unknown_ = failed;
  const bool again =
      is_temporary_error(failed.kind) || (is_repeatable && failed.kind == ErrorKind::kUnknown);
  if (is_key_in_use(failed)) return tl::unexpected(std::move(failed));
  // An earlier unknown outcome takes precedence, because a later refusal says nothing about that
  // attempt.
  if (!again || failed.is_too_old) return tl::unexpected(unknown_.value_or(failed));
  // An attempt that only ran out of time does not replace the earlier error, which explains more.
  if (failed.kind == ErrorKind::kUnreachable && now >= deadline_ && reason_) {
    last_of_.try_emplace(route_.target().id, failed);
  } else {
    last_of_[route_.target().id] = failed;
    reason_ = failed;
  }
  // Any member can answer a query, so the client need not wait for an overloaded one.
  if (repeat_ == kAsQuery && failed.kind == ErrorKind::kOverloaded)
    failed.kind = ErrorKind::kNotReady;
  return std::min(now + route_.move_on(failed, ++attempts_, now, random), deadline_);
}

std::optional<Failed> WriteCall::expired(Instant now) const {
  if (now < deadline_ || !reason_) return std::nullopt;
  HOLDFAST_CHECK(attempts_ > 0 && !last_of_.empty(), attempts_);
  if (unknown_) return unknown_;
  Failed failed = *reason_;
  if (last_of_.size() < 2) return failed;
  failed.text.clear();
  for (const auto& [member, last] : last_of_) {
    failed.text += failed.text.empty() ? "member " : "; member ";
    failed.text += std::to_string(int{member.value}) + ": " + last.text;
    if (is_other_cluster(last)) failed.cause = last.cause;
  }
  return failed;
}

ClientResult<Response> QueryCall::attempt(Channel& channel, Request request, Instant start_by) {
  const std::uint64_t id = request.id;
  const Instant sent = dialer_.now();
  const Instant halfway = sent + (start_by - sent) / 2;
  may_keep_channel_ = false;
  if (auto done = send_request(channel, std::move(request), sent, start_by, extension_); !done)
    return tl::unexpected(std::move(done.error()));
  auto response = receive_response(channel, id, halfway);
  may_keep_channel_ = response.has_value();
  if (!response && dialer_.now() >= halfway) {
    dialer_.reach(Point::kQueryProbed);
    // The status request uses the same connection, because a load balancer may send a new
    // connection to another machine.
    response = send_request(
                   channel, {.id = id + 1, .body = StatusRequest{}}, halfway, start_by, extension_)
                   .and_then([&] { return receive_either(channel, id, start_by, extension_); });
  }
  if (response && response->id != id) {
    response = receive_response(channel, id, deadline_);
    may_keep_channel_ = response.has_value();
    if (!response) return not_repeated(response.error().text + " while a member had the query");
  }
  if (!response && dialer_.now() < start_by && ++ended_connections_ == kEndedConnectionsMax)
    return not_repeated("two connections ended during the query, which may have stopped members");
  return response;
}

}  // namespace holdfast::protocol_client
