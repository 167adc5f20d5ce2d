#pragma once

// Connections that are over and still read their last answer, as Connection::finish() lets them.

#include <cstddef>
#include <deque>
#include <memory>

#include "protocol/link/connection.h"

namespace holdfast::protocol_link {

// At most so many at a time: more would hold as many descriptors as strangers like to call for.
class LingeringConnections {
 public:
  explicit LingeringConnections(std::size_t max) : max_(max) {}

  // Finishes it; the oldest of too many is closed at once, and may miss its answer.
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
