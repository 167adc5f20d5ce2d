#include "protocol/link/address.h"

#include <algorithm>
#include <charconv>

#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_link {
namespace {

tl::unexpected<std::string> bad_address(std::string_view text, std::string_view why) {
  return tl::unexpected("\"" + terminal_text(text) + "\" is not a valid address: " +
                        std::string(why) + "; write HOST:PORT, like 127.0.0.1:7000 or [::1]:7000");
}

// This is the maximum length of a DNS name, including a final dot.
constexpr std::size_t kHostBytesMax = 254;

// Returns true if `c` may occur in a host name, or in an IP address with a zone.
bool is_host_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view(".-_:%").find(c) != std::string_view::npos;
}

// Returns true if `host` looks like an IPv4 address, but has a part above 255.
bool is_invalid_ipv4(std::string_view host) {
  std::size_t parts = 0;
  bool too_high = false;
  for (const char *at = host.data(), *const end = at + host.size(); at <= end; ++at) {
    unsigned part = 0;
    const auto [stopped, error] = std::from_chars(at, end, part);
    if (stopped == at || (stopped != end && *stopped != '.')) return false;
    too_high = too_high || error != std::errc() || part > 255;
    ++parts;
    at = stopped;
  }
  return parts == 4 && too_high;
}

}  // namespace

std::string Address::text() const {
  const bool brackets = host.find(':') != std::string::npos;
  return (brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

tl::expected<Address, std::string> Address::parse(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return bad_address(text, "the port is missing");
  std::string_view host = text.substr(0, colon);
  const std::string_view digits = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return bad_address(text,
                       host.find("://") != std::string_view::npos
                           ? "it must not begin with a scheme such as http://"
                           : "an IPv6 address must be in brackets");
  }
  if (host.empty()) return bad_address(text, "the host is missing");
  if (host.find_first_of(" \t") != std::string_view::npos) {
    return bad_address(text, "the host must not contain spaces");
  }
  if (host.size() > kHostBytesMax || !std::ranges::all_of(host, is_host_character)) {
    return bad_address(
        text,
        "the host must be an IP address, or a name of at most 254 ASCII letters, digits "
        "and . - _");
  }
  if (is_invalid_ipv4(host)) return bad_address(text, "a part of an IPv4 address is at most 255");
  unsigned port = 0;
  const char* const end = digits.data() + digits.size();
  const auto [stopped, error] = std::from_chars(digits.data(), end, port);
  if (digits.empty() || error != std::errc() || stopped != end || port > 65'535) {
    return bad_address(text, "the port must be a number from 0 to 65535");
  }
  return Address{std::string(host), static_cast<std::uint16_t>(port)};
}

}  // namespace holdfast::protocol_link
