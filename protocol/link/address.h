#pragma once

// Network addresses, and their text form HOST:PORT.

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/namespaces.h"

namespace holdfast::protocol_link {

// Where a program listens: "127.0.0.1:7000", "[::1]:7000", "replica-1.example.net:7000".
struct Address {
  // A host name or a numeric IP address, without brackets.
  std::string host;
  // Port 0 asks for any free port.  It is valid only for a listening socket.
  std::uint16_t port = 0;

  bool operator==(const Address&) const = default;

  std::string text() const;

  // Parses HOST:PORT.  The error text says what is wrong and how to write an address.
  static tl::expected<Address, std::string> parse(std::string_view text);
};

}  // namespace holdfast::protocol_link
