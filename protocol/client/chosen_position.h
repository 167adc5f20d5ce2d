#pragma once

// The highest position that a client knows to be chosen.  New appends send it as
// AppendRequest::after.

#include <algorithm>
#include <optional>

#include "protocol/client/options.h"

namespace holdfast::protocol_client {

class ChosenPosition {
 public:
  // No entry lies at position 0, so that is right for a client that knows nothing.
  Position get() const { return position_; }

  // Notes a position that the machine in use has just reported as chosen.
  void note(std::optional<Position> chosen, Instant now) {
    position_ = std::max(position_, chosen.value_or(position_));
    noted_at_ = now;
  }

  // Call when the client turns to another machine, since the last one may have been far behind.
  void distrust() { noted_at_.reset(); }

  // If false, ask for the status first.  An old position is safe, but an append that carries it
  // cannot be repeated after an unknown outcome.
  bool is_recent(const ClientOptions& options, Instant now) const {
    return noted_at_ && now <= *noted_at_ + options.silence / 3;
  }

 private:
  Position position_;
  std::optional<Instant> noted_at_;
};

}  // namespace holdfast::protocol_client
