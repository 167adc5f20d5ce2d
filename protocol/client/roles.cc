#include "protocol/client/roles.h"

#include <algorithm>

#include "protocol/client/request_traits.h"
#include "protocol/text/terminal_text.h"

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

std::string advice_on_name(std::string_view name) {
  if (name.empty() || name == Roles::kAnybody) return "";
  if (name.find('=') != std::string_view::npos)
    return "write the common name alone, without \"CN=\" and the rest of the subject";
  if (name.find_first_of(",;") != std::string_view::npos)
    return "give each name quotes of its own, as in [\"audit\", \"shop\"]";
  if (name.find_first_of("*?") != std::string_view::npos)
    return "there are no patterns: list each name, or \"*\" alone for all clients";
  // These are spaces without a break or without a width, and the byte order mark.
  constexpr std::array kUnseen{"\u00a0", "\u2007", "\u200b", "\u202f", "\ufeff"};
  const auto has = [name](const char* unseen) {
    return name.find(unseen) != std::string_view::npos;
  };
  if (name.front() == ' ' || name.back() == ' ' || terminal_text(name) != name ||
      std::ranges::any_of(kUnseen, has))
    return "remove the spaces around it, and control characters";
  return "";
}

}  // namespace

std::string warning_of_name(std::string_view name) {
  const std::string advice = advice_on_name(name);
  if (advice.empty()) return "";
  return "\"" + terminal_text(name) +
         "\" matches only a certificate whose common name is exactly that text; " + advice;
}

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

std::optional<Failed> refusal_of_revoked(const MemberListPtr& list, const Request& request) {
  if (!list || request.peer == nullptr) return std::nullopt;
  const KeyNames& revoked = list->access.revoked;
  if (!revoked.contains(request.peer->key) && !revoked.contains(request.client_key))
    return std::nullopt;
  return Failed{.kind = ErrorKind::kNotAllowed,
                .text = "nothing was done: the client's certificate is revoked; use another one"};
}

std::optional<Failed> refusal_by_list(const MemberListPtr& list, const Request& request) {
  if (auto refusal = refusal_of_revoked(list, request)) return refusal;
  if (!list || list->access.roles.empty()) return std::nullopt;
  return refusal_by_table(list->access.roles, request, [](const std::string&) {
    return "to the roles of the log: see `holdfast roles show` and `holdfast roles set --help`; a "
           "member's file has every role";
  });
}

Roles::Roles() {
  for (const std::string_view role : kRoleNames)
    table_.try_emplace(std::string(role));
}

std::optional<Failed> Roles::refusal_of(const Request& request) const {
  return refusal_by_table(table_, request, [](const std::string& role) {
    return "with `holdfast roles add " + role + " NAME`";
  });
}

}  // namespace holdfast::protocol_client
