#pragma once

// Counts the callbacks of one kind that still exist.  A flag such as "a task is posted", or a count
// of open requests, is right only while the callbacks that will reset it exist.  So each such
// callback captures a token, and check_state() compares the flag or the count with count().

#include <cstddef>
#include <memory>

#include "protocol/env/namespaces.h"

namespace holdfast::protocol_link {

class LiveCallbacks {
 public:
  // A token may outlive this object.
  std::shared_ptr<const void> token() const { return shared_; }

  // Each copy of a callback counts, so this is an upper bound on the calls that are still to come.
  std::size_t count() const { return static_cast<std::size_t>(shared_.use_count() - 1); }

 private:
  const std::shared_ptr<const void> shared_ = std::make_shared<const int>();
};

}  // namespace holdfast::protocol_link
