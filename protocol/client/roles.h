#pragma once

// Access control: decides from the name in a client's certificate which requests it may make
// (docs/operate/access.md).

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "protocol/client/messages.h"

namespace holdfast::protocol_client {

// kAdminister includes all other roles.
enum class Role : std::uint8_t { kRead, kAppend, kTruncate, kAdminister };

// The names of the roles in the configuration file, in the order of Role.
inline constexpr std::array<std::string_view, 4> kRoleNames{
    "read", "append", "truncate", "administer"};

// Returns the role that `request` requires, or nullopt if every client may make the request.
std::optional<Role> role_for(const Request& request);

// Returns true if `table` gives the client `name` that role, by itself or as part of another.
bool has_role(const RoleTable& table, Role role, const std::string& name);

// Returns a warning if `name` is probably a mistake for the name of a client, and otherwise "".
std::string warning_of_name(std::string_view name);

// Returns an error if the member list `list` revokes the certificate with which `request` was made.
// `list` may be null.
std::optional<Failed> refusal_of_revoked(const MemberListPtr& list, const Request& request);

// Like refusal_of_revoked(), but also returns an error if the roles in `list` do not allow
// Request::client to make `request`.
std::optional<Failed> refusal_by_list(const MemberListPtr& list, const Request& request);

// The roles in a machine's configuration file.
class Roles {
 public:
  // A wildcard name that matches every client.
  static constexpr std::string_view kAnybody = "*";

  Roles();

  void grant(Role role, std::string name) {
    table_[std::string(kRoleNames[static_cast<std::size_t>(role)])].insert(std::move(name));
  }

  // Returns an error if the client lacks the role for `request`, or nullopt if the request is
  // allowed.  Members may make every request of their own.
  std::optional<Failed> refusal_of(const Request& request) const;

  // Has an entry for every role.
  const RoleTable& table() const { return table_; }

 private:
  RoleTable table_;
};

}  // namespace holdfast::protocol_client
