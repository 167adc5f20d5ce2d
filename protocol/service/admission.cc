#include "protocol/service/admission.h"

namespace holdfast::protocol_service {

Admission::Admission(Loop& loop, Journal& journal, std::optional<Roles> roles, Handle next)
    : loop_(loop),
      journal_(journal),
      roles_(std::move(roles)),
      next_(std::move(next)) {}

void Admission::handle(Request request, Reply reply) {
  auto refusal = roles_ ? roles_->refusal_of(request) : std::nullopt;
  if (!refusal) return next_(std::move(request), std::move(reply));
  if (const Instant now = loop_.now(); now >= next_warning_) {
    next_warning_ = now + OncePerMinute::kMinute;
    journal_.say(Level::kWarning, "request_refused", {{"why", refusal->text}});
  }
  reply({request.id, std::move(*refusal)});
}

}  // namespace holdfast::protocol_service
