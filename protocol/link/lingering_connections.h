#pragma once

// Tracks connections that are being closed with Connection::finish() and stay open only until their
// last reply has been sent.

#include <cstddef>
#include <deque>
#include <memory>

#include "protocol/link/connection.h"

namespace holdfast::protocol_link {

// Keeps at most `max` such connections open.  Without a limit, unknown callers could tie up any
// number of file descriptors.
class LingeringConnections {
 public:
  explicit LingeringConnections(std::size_t max) : max_(max) {}

  // Calls finish() on `connection`.  If the limit is reached, the oldest lingering connection is
  // closed at once, and its peer may miss the reply.
  void say(const ConnectionPtr& connection) {
    std::erase_if(leaving_, [](const auto& left) { return left.expired(); });
    while (leaving_.size() >= max_) {
      if (const ConnectionPtr oldest = leaving_.front().lock()) oldest->close();
      leaving_.pop_front();
    }
    connection->finish();
    leaving_.push_back(connection);
  }

 private:
  const std::size_t max_;
  std::deque<std::weak_ptr<Connection>> leaving_;
};

}  // namespace holdfast::protocol_link
