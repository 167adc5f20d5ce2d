#pragma once

// Encodes and decodes all messages between clients and members (client.proto).  A frame consists of
// an 8-byte checksum (XXH3-64 of the rest, little endian) followed by the serialized message.
//
// A decoder rejects input that it does not understand and says why; it never guesses and never
// aborts.

#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/link/hello.h"

namespace holdfast::protocol_client {

// The maximum number of bytes that a frame needs in addition to the log entry that it carries.
inline constexpr std::size_t kClientOverheadBytes = 4096;

// A member sends this frame while a request is arriving slowly, and while it is still sending the
// entries of a write to other members.  That lets a client tell a slow link from a dead member,
// even behind a proxy.  The frame is shorter than a checksum, so it cannot be mistaken for a
// response.
inline constexpr std::string_view kProgressFrame = "moving";

// Returns an error if `request` is too new for a connection with the client protocol `version` (see
// kClientVersion in protocol/link/hello.h), or nullopt if the other end supports it.
std::optional<Failed> too_new_for(std::uint16_t version, const Request& request);

// These two encode a message for a connection with the client protocol `version`, omitting fields
// that this version does not know.
std::string encode(const Request& request, std::uint16_t version = kClientVersion);
std::string encode(const Response& response, std::uint16_t version = kClientVersion);

tl::expected<Request, std::string> decode_request(std::string_view frame);
tl::expected<Response, std::string> decode_response(std::string_view frame);

}  // namespace holdfast::protocol_client
