#include "protocol/server/admission.h"

#include "protocol/env/hash.h"

#include "protocol/client/causes.h"
#include "protocol/client/request_traits.h"
#include "protocol/model/access_codec.h"

namespace holdfast::protocol_service {

Admission::Admission(Loop& loop, Journal& journal, std::optional<Roles> roles, Machine machine)
    : loop_(loop),
      journal_(journal),
      roles_(std::move(roles)),
      machine_(std::move(machine)) {}

bool Admission::log_has_roles() const {
  const Members* const members = machine_.members;
  return members != nullptr && members->list() && !members->list()->access.roles.empty();
}

// A revocation must not cut off the machines and the client that could take it back.
std::optional<Failed> Admission::refusal_to_revoke(const Request& request) const {
  const auto* const body = std::get_if<RetentionRequest>(&request.body);
  if (body == nullptr || body->purpose != RetentionRequest::Purpose::kRevoke) return std::nullopt;
  const auto refuse = [](const std::string& why) {
    return Failed{.kind = ErrorKind::kChangeRefused, .text = "nothing was revoked: " + why};
  };
  if (!machine_.has_tls) return refuse("this machine has no [tls], and asks for no certificate");
  if (request.peer != nullptr && body->keys.contains(request.peer->key))
    return refuse("this request came with that certificate; use another client's file");
  if (machine_.own_key && body->keys.contains(machine_.own_key()))
    return refuse("this machine uses that key; remove the machine, or give it a new key first");
  return std::nullopt;
}

std::optional<Failed> Admission::refusal_of(const Request& request) const {
  if (machine_.members != nullptr) {
    if (auto refusal = refusal_of_revoked(machine_.members->list(), request)) return refusal;
  }
  if (auto refusal = roles_ ? roles_->refusal_of(request) : std::nullopt) return refusal;
  if (machine_.members == nullptr || request.peer == nullptr || !role_for(request))
    return std::nullopt;
  const auto* const settings = std::get_if<RetentionRequest>(&request.body);
  const bool sets_roles =
      settings != nullptr && settings->purpose == RetentionRequest::Purpose::kSetRoles;
  // Without TLS any client may remove all roles, since any client could also act as a member.  An
  // operator needs this after restoring a backup with roles into a cluster without TLS.
  if (sets_roles && settings->roles.empty() && !machine_.has_tls) return std::nullopt;
  if ((log_has_roles() || sets_roles) && !machine_.identifies_clients()) {
    return Failed{
        .kind = ErrorKind::kNotAllowed,
        .text =
            "nothing was done: this machine " + std::string(kClientsUnknownText) +
            ", which roles in the log need; give it required [tls] with a client_authority that "
            "signs only clients" +
            (machine_.has_tls || sets_roles ? "" : ", or run `holdfast roles off`")};
  }
  return refusal_by_list(machine_.members->list(), request);
}

// Adds a digest of this machine's roles to the response, so that `holdfast status` and `holdfast
// doctor` can compare the machines' configurations.
Admission::Reply Admission::with_digest(Reply reply) const {
  const std::uint64_t digest = roles_ ? hash_bytes(encode_access({.roles = roles_->table()})) : 0;
  return [digest, reply = std::move(reply)](Response response) {
    if (auto* const status = std::get_if<MemberStatus>(&response.body))
      status->roles_digest = digest;
    if (auto* const branch = std::get_if<Branch>(&response.body)) branch->roles_digest = digest;
    reply(std::move(response));
  };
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
  if (!role_for(request)) reply = with_digest(std::move(reply));
  auto refusal = refusal_of(request);
  if (!refusal) refusal = refusal_to_revoke(request);
  const bool may_be_revoked = request.peer != nullptr && !request.peer->key.empty();
  const RequestTraits traits = traits_of(request);
  if (!refusal && (traits.role_check == RequestTraits::RoleCheck::kAlsoOnResponse ||
                   (may_be_revoked && traits.effect == RequestTraits::Effect::kNone)))
    reply = checked_again(request, std::move(reply));
  // A machine without TLS lets any client remove all of the log's access roles.  The client's
  // identity is dropped here, so that RequestHandler's own check of the roles allows that too.
  if (!refusal && !machine_.has_tls && log_has_roles()) {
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

}  // namespace holdfast::protocol_service
