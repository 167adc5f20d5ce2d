#include "real/cli/setup/names.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <strings.h>

#include "protocol/client/roles.h"

namespace holdfast::tools {
namespace {

// These three spellings count as one host, because localhost may resolve to either address.  Other
// loopback addresses, such as 127.0.0.2, do not share their ports with it.
bool is_localhost(const std::string& host) {
  return host == "localhost" || host == "127.0.0.1" || short_host(host) == "::1";
}

}  // namespace

std::string name_in(const std::string& client) {
  return client.substr(0, client.find(':'));
}

std::vector<std::string> roles_in(const std::string& client) {
  std::vector<std::string> roles(1);
  for (const char c : client.substr(std::min(name_in(client).size() + 1, client.size())))
    c == ',' ? void(roles.emplace_back()) : roles.back().push_back(c);
  return roles;
}

bool consists_of(const std::string& text, std::string_view others) {
  return !text.empty() && text.front() != '-' && std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.find(c) != std::string_view::npos;
  });
}

std::string short_host(const std::string& host) {
  in6_addr address{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (::inet_pton(AF_INET6, host.c_str(), &address) != 1) return host;
  return ::inet_ntop(AF_INET6, &address, text.data(), text.size());
}

bool is_loopback_address(const std::string& host) {
  return short_host(host) == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

std::string for_shell(const std::string& path) {
  if (consists_of(path, "_-./")) return path;
  std::string text = path.starts_with('-') ? "'./" : "'";
  for (const char c : path)
    text += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return text + "'";
}

std::string problem_of_host(const std::string& host) {
  if (!consists_of(host, "_-.:") || std::ranges::count(host, ':') == 1 || host.size() > 253)
    return "'" + host + "' is not a host; give a name or an IP address, and the port with --port";
  if (host == "0.0.0.0" || short_host(host) == "::")
    return "'" + host +
           "' cannot be called; give the address at which the others reach the machine";
  return "";
}

std::string problem_of_program(const std::string& program, const std::string& host) {
  // The path goes into a unit of systemd, which has its own rules for special characters.
  if (program.empty() || is_this_machine(host) ||
      (program.starts_with('/') && consists_of(program, "_-./")))
    return "";
  return "--program: for another machine, give an absolute path without spaces or special "
         "characters";
}

std::string problem_of_further_name(const std::string& name) {
  if (name.starts_with("*.") ? consists_of(name.substr(2), "_-.") : problem_of_host(name).empty())
    return "";
  return "'" + name + "' is not a name; give a host, or a pattern such as *.example.net";
}

bool is_this_machine(const std::string& host) {
  return host == "localhost" || is_loopback_address(host);
}

bool is_same_host(const std::string& one, const std::string& other) {
  return ::strcasecmp(short_host(one).c_str(), short_host(other).c_str()) == 0 ||
         (is_localhost(one) && is_localhost(other));
}

std::string problem_of_client_name(const std::string& client) {
  const std::string name = name_in(client);
  if (consists_of(name, "_-") && name.size() <= 40) return "";
  return "'" + name + "' is not a name; use at most 40 letters, digits, _ and -";
}

std::string problem_of_client_roles(const std::string& client) {
  for (const std::string& role : roles_in(client)) {
    if (std::ranges::count(real::kRoleNames, role) != 0) continue;
    return fmt::format(
        "'{}' is not NAME:ROLE,ROLE; the roles are {}", client, fmt::join(real::kRoleNames, ", "));
  }
  return "";
}

}  // namespace holdfast::tools
