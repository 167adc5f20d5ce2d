#include "protocol/server/admission.h"

#include <utility>

#include "protocol/client/request_traits.h"
#include "protocol/server/wanted_retention.h"

namespace holdfast::protocol_server {
namespace {

bool removes_all_roles(const Request& request) {
  const auto* const body = std::get_if<RetentionRequest>(&request.body);
  return body != nullptr && body->purpose == RetentionRequest::Purpose::kSetRoles &&
         body->roles.empty();
}

}  // namespace

Admission::Admission(Loop& loop, Journal& journal, Machine machine)
    : loop_(loop),
      journal_(journal),
      machine_(std::move(machine)) {}

bool Admission::log_has_roles() const {
  return machine_.members.list() && !machine_.members.list()->access.roles.empty();
}

bool Admission::is_in_doubt() const {
  return machine_.callers != Callers::kAnonymous && !machine_.knows_settings();
}

std::string Admission::why_all_are_refused() const {
  if (is_in_doubt()) {
    return "this machine does not know the present roles and revocations yet; ask another one, or "
           "wait until it has reached a coordinator";
  }
  if (machine_.callers == Callers::kAnonymous && log_has_roles()) {
    return "the log has roles, which a machine in clear text cannot check; give it [tls], or run "
           "`holdfast roles off`";
  }
  if (machine_.callers == Callers::kIdentified && !log_has_roles() && !machine_.first_roles) {
    return "the log has no roles, so no client may do anything; run `holdfast roles set "
           "administer NAME --config FILE` with a member's file";
  }
  return "";
}

// Refuses a change of roles or revocations if it could not be enforced, or if it would lock out the
// clients or machines that could undo it.
std::optional<Failed> Admission::refusal_of_change(const Request& request) const {
  using Purpose = RetentionRequest::Purpose;
  const auto* const body = std::get_if<RetentionRequest>(&request.body);
  if (body == nullptr) return std::nullopt;
  const auto refuse = [](const std::string& why) {
    return Failed{.kind = ErrorKind::kChangeRefused, .text = "nothing was changed: " + why};
  };
  const bool is_identified = machine_.callers == Callers::kIdentified;
  if (removes_all_roles(request)) {
    if (!is_identified) return std::nullopt;
    return refuse("with TLS, a log needs roles; to admit all, run `holdfast roles set ROLE '*'`");
  }
  if (body->purpose == Purpose::kSetRoles && machine_.callers == Callers::kAnonymous)
    return refuse("a machine in clear text cannot check roles; turn TLS on first");
  if (body->purpose != Purpose::kRevoke) return std::nullopt;
  if (!is_identified) return refuse("this machine accepts callers without any certificate");
  if (request.peer != nullptr && body->keys.contains(request.peer->key))
    return refuse("this request came with that certificate; use another client's file");
  if (machine_.own_key && body->keys.contains(machine_.own_key()))
    return refuse("this machine uses that key; remove the machine, or give it a new key first");
  return std::nullopt;
}

std::optional<Failed> Admission::refusal_of(const Request& request) const {
  const MemberListPtr& list = machine_.members.list();
  if (auto refusal = refusal_of_revoked(list, request)) return refusal;
  if (request.peer == nullptr || !role_for(request)) return std::nullopt;
  // On a machine without TLS, every client is allowed to remove all roles.  That gives nothing
  // away, because without TLS any client could also pose as a member.
  if (machine_.callers == Callers::kAnonymous && removes_all_roles(request)) return std::nullopt;
  if (const std::string why = why_all_are_refused(); !why.empty()) {
    // A caller with a member's certificate (`request.client` is unset) needs no role, and normally
    // passes.  But that certificate may have been revoked, so the caller is refused too if this
    // machine has entries and does not know the present revocations.
    const bool is_doubted = is_in_doubt();
    if (request.client || (is_doubted && machine_.has_entries())) {
      return Failed{.kind = is_doubted ? ErrorKind::kNotReady : ErrorKind::kNotAllowed,
                    .text = "nothing was done: " + why};
    }
  }
  if (machine_.first_roles && !(list && has_first_roles(list->access))) {
    if (auto refusal = machine_.first_roles->refusal_of(request)) return refusal;
  }
  return refusal_by_list(list, request);
}

// Checks the role again when the response is ready, because a read may wait for a long time, during
// which its client may lose the role or be revoked.
Admission::Reply Admission::checked_again(const Request& request, Reply reply) const {
  return [this, request, reply = std::move(reply)](Response response) {
    if (auto refusal = refusal_of(request)) response.body = std::move(*refusal);
    reply(std::move(response));
  };
}

std::optional<Failed> Admission::admit(Request& request, Reply& reply) {
  if (request.peer != nullptr && !request.peer->is_member) request.client = request.peer->name;
  auto refusal = refusal_of(request);
  if (!refusal) refusal = refusal_of_change(request);
  const bool may_be_revoked = request.peer != nullptr && !request.peer->key.empty();
  const RequestTraits traits = traits_of(request);
  if (!refusal && (traits.role_check == RequestTraits::RoleCheck::kAlsoOnResponse ||
                   (may_be_revoked && traits.effect == RequestTraits::Effect::kNone)))
    reply = checked_again(request, std::move(reply));
  // The client's identity is dropped here, so that RequestHandler's own check of the roles also
  // lets a client in clear text remove them.
  if (!refusal && machine_.callers == Callers::kAnonymous && log_has_roles()) {
    request.peer = nullptr;
    request.client.reset();
  }
  if (!refusal) return std::nullopt;
  if (const Instant now = loop_.now(); now >= next_warning_) {
    next_warning_ = now + OncePerMinute::kMinute;
    journal_.say(Level::kWarning, "request_refused", {{"why", refusal->text}});
  }
  return refusal;
}

}  // namespace holdfast::protocol_server
