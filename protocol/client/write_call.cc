#include "protocol/client/write_call.h"

#include <algorithm>
#include <utility>

namespace holdfast::protocol_client {
namespace {

bool has_key(const Request& request) {
  if (const auto* const submit = std::get_if<SubmitRequest>(&request.body))
    return submit->key != IdempotencyKey{};
  const auto* const append = std::get_if<AppendRequest>(&request.body);
  return append != nullptr && append->key != IdempotencyKey{};
}

}  // namespace

WriteCall::WriteCall(Route& route, const Request& request, Instant deadline)
    : route_(route),
      deadline_(deadline),
      keyed_(has_key(request)),
      is_query_(std::holds_alternative<QueryRequest>(request.body)),
      is_retention_(std::holds_alternative<RetentionRequest>(request.body)) {}

Duration WriteCall::patience(Instant now) const {
  const Duration left = deadline_ - now;
  // A slow query starts over at each machine, so each attempt gets more time.
  if (is_query_)
    return std::min(left, route_.options().silence * static_cast<std::int64_t>(attempts_ + 1));
  return keyed_ ? std::min(left, route_.options().silence) : left;
}

ClientResult<Instant> WriteCall::on_failure(Failed failed, Instant now, Random& random) {
  // A change of the retention that is still on its way could undo a later one.  It is not if the
  // coordinator itself has answered.
  const bool is_repeatable =
      keyed_ || (is_retention_ && failed.kind == ErrorKind::kUnknown && !route_.forwards());
  if (failed.kind == ErrorKind::kBroken)
    failed.kind = is_query_ ? ErrorKind::kUnreachable : ErrorKind::kUnknown;
  if (failed.kind == ErrorKind::kUnknown) unknown_ = failed;
  const bool again =
      is_temporary_error(failed.kind) || (is_repeatable && failed.kind == ErrorKind::kUnknown);
  // A later refusal says nothing about what was sent before it.
  if (!again || failed.is_too_old) return tl::unexpected(unknown_.value_or(failed));
  // That the last attempt had too little time left explains less than what was said before.
  if (failed.kind == ErrorKind::kUnreachable && now >= deadline_ && reason_) {
    last_of_.try_emplace(route_.target().id, failed.text);
  } else {
    last_of_[route_.target().id] = failed.text;
    reason_ = failed;
  }
  return std::min(now + route_.move_on(failed, ++attempts_, random), deadline_);
}

std::optional<Failed> WriteCall::expired(Instant now) const {
  if (now < deadline_ || !reason_) return std::nullopt;
  if (unknown_) return unknown_;
  Failed failed = *reason_;
  if (last_of_.size() < 2) return failed;
  failed.text.clear();
  for (const auto& [member, text] : last_of_) {
    failed.text += failed.text.empty() ? "member " : "; member ";
    failed.text += std::to_string(int{member.value}) + ": " + text;
  }
  return failed;
}

}  // namespace holdfast::protocol_client
