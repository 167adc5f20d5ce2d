#include "protocol/client/roles.h"

#include "protocol/client/request_traits.h"

namespace holdfast::protocol_client {
namespace {

// Replaces unprintable bytes, because a name from a certificate may contain any bytes.
std::string shown(std::string name) {
  for (char& byte : name)
    if (byte < ' ' || byte > '~') byte = '?';
  return name;
}

// `advice` gets the name of the missing role, and returns the end of the error text.
template <typename Advice>
std::optional<Failed> refusal_by_table(const RoleTable& table,
                                       const Request& request,
                                       const Advice& advice) {
  const auto role = role_for(request);
  const bool is_direct = request.peer != nullptr && !request.peer->is_member;
  if (!role || (!is_direct && !request.client)) return std::nullopt;
  const std::string& name = is_direct ? request.peer->name : *request.client;
  if (has_role(table, *role, name)) return std::nullopt;
  const std::string wanted(kRoleNames[static_cast<std::size_t>(*role)]);
  if (name.empty()) {
    return Failed{.kind = ErrorKind::kNotAllowed,
                  .text = "nothing was done: this takes the role " + wanted +
                          ", and the client's certificate has no common name; use one that has"};
  }
  return Failed{.kind = ErrorKind::kNotAllowed,
                .text = "nothing was done: the client \"" + shown(name) + "\" lacks the role " +
                        wanted + "; use another certificate, or add the name " + advice(wanted)};
}

}  // namespace

std::optional<Role> role_for(const Request& request) {
  return traits_of(request).role;
}

bool has_role(const RoleTable& table, Role role, const std::string& name) {
  const auto has = [&](Role which) {
    const auto found = table.find(kRoleNames[static_cast<std::size_t>(which)]);
    return found != table.end() &&
           (found->second.contains(name) || found->second.contains(std::string(Roles::kAnybody)));
  };
  return has(role) || has(Role::kAdminister);
}

std::optional<Failed> refusal_by_list(const MemberListPtr& list, const Request& request) {
  if (!list || list->access.roles.empty()) return std::nullopt;
  return refusal_by_table(list->access.roles, request, [](const std::string&) {
    return "to the roles of the log: see `holdfast roles show` and `holdfast roles set --help`";
  });
}

Roles::Roles() {
  for (const std::string_view role : kRoleNames)
    table_.try_emplace(std::string(role));
}

std::optional<Failed> Roles::refusal_of(const Request& request) const {
  return refusal_by_table(table_, request, [](const std::string& role) {
    return "to roles." + role + " on all members and send them SIGHUP";
  });
}

}  // namespace holdfast::protocol_client
