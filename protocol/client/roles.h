#pragma once

// Who may do what, by the names in the clients' certificates (docs/operate/access.md).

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

// kAdminister includes the others.
enum class Role : std::uint8_t { kRead, kAppend, kTruncate, kAdminister };

// As the configuration has them, in the order of Role.
inline constexpr std::array<std::string_view, 4> kRoleNames{
    "read", "append", "truncate", "administer"};

// None: every client may ask that.
std::optional<Role> role_for(const Request& request);

class Roles {
 public:
  // Stands for every client.
  static constexpr std::string_view kAnybody = "*";

  void grant(Role role, std::string name) {
    names_[static_cast<std::size_t>(role)].insert(std::move(name));
  }

  // None: Request::peer may do that.  Members may do everything.
  std::optional<Failed> refusal_of(const Request& request) const;

 private:
  bool has(Role role, std::string_view name) const;

  std::array<std::set<std::string, std::less<>>, kRoleNames.size()> names_;
};

}  // namespace holdfast::protocol_client
