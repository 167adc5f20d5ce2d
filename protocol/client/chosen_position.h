#pragma once

// The highest position that a client knows to be chosen.  New appends send it as
// AppendRequest::after.

#include <algorithm>
#include <optional>

#include "protocol/client/options.h"

namespace holdfast::protocol_client {

class ChosenPosition {
 public:
  // Returns 0 while the client knows no position.  That is a valid `after`, because no entry lies
  // at position 0.
  Position get() const { return position_; }

  // Notes a position that the machine in use has just reported as chosen.
  void note(std::optional<Position> chosen, Instant now) {
    position_ = std::max(position_, chosen.value_or(position_));
    noted_at_ = now;
  }

  // Call when the client turns to another machine, since the last one may have been far behind.
  void distrust() { noted_at_.reset(); }

  // Returns false if the position may be outdated.  The client should then ask for a status before
  // it appends.  An old position is safe, but the coordinator may be unable to check a repeat of
  // the append for duplicates that far back.
  bool is_recent(const ClientOptions& options, Instant now) const {
    return noted_at_ && now <= *noted_at_ + options.silence / 3;
  }

 private:
  Position position_;
  std::optional<Instant> noted_at_;
};

}  // namespace holdfast::protocol_client
