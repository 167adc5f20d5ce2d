#pragma once

// The one place where what clients and members say becomes bytes and back (client.proto).  A frame
// is 8 bytes XXH3-64 (little endian) of the rest, then the serialized message.
//
// A decoder refuses what it does not understand and says why; it never guesses and never aborts.

#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/link/hello.h"

namespace holdfast::protocol_client {

// What a frame holds besides the entry it carries, at most.
inline constexpr std::size_t kClientOverheadBytes = 4096;

// None: the other end of a connection of `version` (kClientVersion) knows such requests.
std::optional<Failed> too_new_for(std::uint16_t version, const Request& request);

// As a connection of `version` understands them.
std::string encode(const Request& request, std::uint16_t version = kClientVersion);
std::string encode(const Response& response, std::uint16_t version = kClientVersion);

tl::expected<Request, std::string> decode_request(std::string_view frame);
tl::expected<Response, std::string> decode_response(std::string_view frame);

}  // namespace holdfast::protocol_client
