#pragma once

// Packs several appends into one request, and converts between its reply and their outcomes.

#include <cstddef>
#include <optional>
#include <vector>

#include "protocol/client/messages.h"

namespace holdfast::protocol_client {

class AppendPack {
 public:
  // A request is answered as a whole, so several must fit into the coordinator's window.
  static constexpr std::size_t kEntries = 64;
  static constexpr std::size_t kBytes = 128 << 10;

  // `bytes_max` limits the entries with what surrounds each, but not the first entry.
  explicit AppendPack(AppendRequest first, std::size_t bytes_max = kBytes);

  // Returns false if the entry needs a request of its own.
  bool add(const Payload& entry, IdempotencyKey key, std::optional<Position> after);

  AppendRequest& request() { return request_; }

 private:
  AppendRequest request_;
  std::size_t room_;
};

// Returns the reply that tells these outcomes.  Requires: there is at least one.
decltype(Response::body) reply_of(std::vector<AppendOutcome> outcomes);

// Returns the outcomes of a request with `count` entries.  They are unknown if the reply does not
// match the request.
std::vector<AppendOutcome> outcomes_of(const Response& response, std::size_t count);

}  // namespace holdfast::protocol_client
