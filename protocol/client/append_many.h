#pragma once

// Packs several appends into one request, and converts between its reply and their outcomes.

#include <cstddef>
#include <optional>
#include <vector>

#include "protocol/client/messages.h"

namespace holdfast::protocol_client {

class AppendPack {
 public:
  // The limits of one request.  A request is answered only as a whole, so it is kept small enough
  // that several fit among the appends that the coordinator has in flight.
  static constexpr std::size_t kEntries = AppendRequest::kEntriesMax;
  static constexpr std::size_t kBytes = 128 << 10;

  // `bytes_max` limits the total size of the entries, including the overhead of each added one.
  // The entry of `first` is taken even if it is larger.
  explicit AppendPack(AppendRequest first, std::size_t bytes_max = kBytes);

  // Returns false if the entry needs a request of its own.
  bool add(const Payload& entry, IdempotencyKey key, std::optional<Position> after);

  AppendRequest& request() { return request_; }

 private:
  AppendRequest request_;
  std::size_t room_;
};

// Returns the reply that reports these outcomes.  Requires: `outcomes` is not empty.
decltype(Response::body) reply_of(std::vector<AppendOutcome> outcomes);

// Returns the outcomes of a request with `count` entries.  They are unknown if the reply does not
// match the request.
std::vector<AppendOutcome> outcomes_of(const Response& response, std::size_t count);

}  // namespace holdfast::protocol_client
