#pragma once

// What the source files of ClusterClient share.

#include <utility>
#include <variant>

#include "protocol/client/dialer.h"

namespace holdfast::protocol_client {

// A request that waits for a change is not sent again if less than this is left of its timeout,
// because a machine may need that long to ask its service.
inline constexpr Duration kWatchMin = Duration::milliseconds(100);

// Returns the body of `response` if it has the expected type, and otherwise an error.
template <typename Answer>
ClientResult<Answer> answer_of(ClientResult<Response> response) {
  if (!response) return tl::unexpected(std::move(response.error()));
  if (auto* answer = std::get_if<Answer>(&response->body)) return std::move(*answer);
  if (auto* failed = std::get_if<Failed>(&response->body))
    return tl::unexpected(std::move(*failed));
  return tl::unexpected(
      Failed{.kind = ErrorKind::kBroken, .text = "reply does not match the request"});
}

}  // namespace holdfast::protocol_client
