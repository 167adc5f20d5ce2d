#include "protocol/client/roles.h"

#include <variant>

namespace holdfast::protocol_client {
namespace {

// One for each kind of request, so that a new kind does not compile without a role.
struct RoleFor {
  using Needed = std::optional<Role>;

  Needed operator()(const AppendRequest&) const { return Role::kAppend; }

  Needed operator()(const TruncateRequest&) const { return Role::kTruncate; }

  Needed operator()(const ReadRequest&) const { return Role::kRead; }

  Needed operator()(const CatchupRequest&) const { return Role::kRead; }

  Needed operator()(const FindRequest&) const { return Role::kRead; }

  // Clients find their way by these three.
  Needed operator()(const StatusRequest&) const { return std::nullopt; }

  Needed operator()(const MembersRequest&) const { return std::nullopt; }

  Needed operator()(const ListenersRequest&) const { return std::nullopt; }

  Needed operator()(const HandOverRequest&) const { return Role::kAdminister; }

  Needed operator()(const ChangeMembersRequest&) const { return Role::kAdminister; }

  Needed operator()(const KickListenerRequest&) const { return Role::kAdminister; }

  Needed operator()(const ResetUpstreamsRequest&) const { return Role::kAdminister; }

  Needed operator()(const RetentionRequest& request) const {
    using Purpose = RetentionRequest::Purpose;
    const bool of_readers = request.purpose == Purpose::kShow ||
                            request.purpose == Purpose::kHold || request.purpose == Purpose::kPin ||
                            request.purpose == Purpose::kRelease;
    return of_readers ? Role::kRead : Role::kAdminister;
  }
};

// A name from a certificate may be any bytes.
std::string shown(std::string name) {
  for (char& byte : name)
    if (byte < ' ' || byte > '~') byte = '?';
  return name;
}

}  // namespace

std::optional<Role> role_for(const Request& request) {
  return std::visit(RoleFor(), request.body);
}

bool Roles::has(Role role, std::string_view name) const {
  const auto& names = names_[static_cast<std::size_t>(role)];
  return names.contains(name) || names.contains(kAnybody);
}

std::optional<Failed> Roles::refusal_of(const Request& request) const {
  const auto role = role_for(request);
  if (!role || request.peer == nullptr || request.peer->is_member) return std::nullopt;
  const std::string& name = request.peer->name;
  if (has(*role, name) || has(Role::kAdminister, name)) return std::nullopt;
  const std::string wanted(kRoleNames[static_cast<std::size_t>(*role)]);
  if (name.empty()) {
    return Failed{.kind = ErrorKind::kNotAllowed,
                  .text = "nothing was done: this takes the role " + wanted +
                          ", and the client's certificate has no common name; use one that has"};
  }
  return Failed{.kind = ErrorKind::kNotAllowed,
                .text = "nothing was done: the client \"" + shown(name) + "\" lacks the role " +
                        wanted + "; use another certificate, or add the name to roles." + wanted +
                        " on all members and send them SIGHUP"};
}

}  // namespace holdfast::protocol_client
