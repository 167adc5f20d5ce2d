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

class Roles {
 public:
  // A wildcard name that matches every client.
  static constexpr std::string_view kAnybody = "*";

  void grant(Role role, std::string name) {
    names_[static_cast<std::size_t>(role)].insert(std::move(name));
  }

  // Returns an error if the sender (Request::peer) lacks the role for `request`, or nullopt if the
  // request is allowed.  Members may make every request.
  std::optional<Failed> refusal_of(const Request& request) const;

 private:
  bool has(Role role, std::string_view name) const;

  std::array<std::set<std::string, std::less<>>, kRoleNames.size()> names_;
};

}  // namespace holdfast::protocol_client
