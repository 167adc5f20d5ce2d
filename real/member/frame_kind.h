#pragma once

// Identifies the type of message in a frame between members without decoding all of it.

#include <cstddef>
#include <string_view>

namespace holdfast::real {

// Returns the frame's kind, which is the field number of its message in the Envelope of wire.proto.
// Returns 0 if this release does not know the message.  Only the beginning of the frame is read.
std::size_t frame_kind(std::string_view frame);

// Returns the name of the kind's field in wire.proto, or "unknown" for 0.
std::string_view frame_kind_name(std::size_t kind);

}  // namespace holdfast::real
