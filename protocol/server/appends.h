#pragma once

// Decides which entries of a client's AppendRequest are written, and what the client is told.

#include <cstddef>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/node.h"

namespace holdfast::protocol_server {

Failed too_large(std::size_t bytes, std::size_t bytes_max);

// Returns true if damage has destroyed entries whose keys must still be remembered.  A caller may
// repeat such a key without `after`, so the member then takes no append with an unknown key.
bool lacks_recent_keys(const Node& node);

inline constexpr std::string_view kLacksKeysText =
    "damage has destroyed recent entries, so a new append cannot be told from a repeat of one of "
    "them; see `holdfast status`";

// Returns the client's error for a write.  Requires: the write has not succeeded.
Failed failure_in(const WriteResult& result);

// Appends the entries of `request`, and returns the outcome of each.  Returns no outcomes if the
// writer is not elected.  Call only from a fiber.
std::vector<AppendOutcome> append_all(const Node& node,
                                      Log::Writer& writer,
                                      const AppendRequest& request,
                                      EntryTime time);

}  // namespace holdfast::protocol_server
