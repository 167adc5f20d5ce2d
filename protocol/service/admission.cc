#include "protocol/service/admission.h"

namespace holdfast::protocol_service {

Admission::Admission(Loop& loop, Journal& journal, std::optional<Roles> roles, Handle next)
    : loop_(loop),
      journal_(journal),
      roles_(std::move(roles)),
      next_(std::move(next)) {}

// A read may wait for long, and its client may lose the role meanwhile.
Admission::Reply Admission::checked_again(const Request& request, Reply reply) const {
  return [this, request, reply = std::move(reply)](Response response) {
    if (auto refusal = roles_ ? roles_->refusal_of(request) : std::nullopt)
      response.body = std::move(*refusal);
    reply(std::move(response));
  };
}

void Admission::handle(Request request, Reply reply) {
  auto refusal = roles_ ? roles_->refusal_of(request) : std::nullopt;
  if (!refusal && std::holds_alternative<ReadRequest>(request.body))
    reply = checked_again(request, std::move(reply));
  if (!refusal) return next_(std::move(request), std::move(reply));
  if (const Instant now = loop_.now(); now >= next_warning_) {
    next_warning_ = now + OncePerMinute::kMinute;
    journal_.say(Level::kWarning, "request_refused", {{"why", refusal->text}});
  }
  reply({request.id, std::move(*refusal)});
}

}  // namespace holdfast::protocol_service
