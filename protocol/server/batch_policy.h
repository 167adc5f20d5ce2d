#pragma once

// Decides how long appends wait for further appends, so that they can be written as one batch.  The
// network message and the disk sync at each member cost about the same for one entry as for fifty.
//
// Clients that were answered together send their next appends shortly after each other.  So the
// policy *expects* as many appends as were recently in progress at the same time.  A batch starts
// when it has 70% of that number, or when it has waited for wait_max().  A single client that sends
// one append at a time never waits.

#include <algorithm>
#include <array>
#include <cstddef>

#include "protocol/env/namespaces.h"
#include "protocol/env/time.h"

namespace holdfast::protocol_server {

class BatchPolicy {
 public:
  // A batch of this size never waits, because the cost of a message and a sync is small for each of
  // its appends.
  static constexpr std::size_t kEnough = 1024;
  static constexpr Duration kWaitMax = Duration::milliseconds(2);
  // The waiting time that is allowed for each expected append.
  static constexpr Duration kWaitPerAppend = Duration::microseconds(32);

  // Reports how many appends are waiting or in progress now.
  void note(std::size_t appends) { most_.front() = std::max(most_.front(), appends); }

  // True if a batch of `gathered` appends is large enough to start.
  bool is_enough(std::size_t gathered) const {
    return gathered >= kEnough || gathered * 10 >= expected() * 7;
  }

  // The longest time that the oldest append of a batch may wait.
  Duration wait_max() const {
    return std::min(kWaitPerAppend * static_cast<std::int64_t>(expected()), kWaitMax);
  }

  // Reports that the waiting batch has started.
  void begin() { most_ = {0, most_[0], most_[1]}; }

 private:
  std::size_t expected() const { return std::ranges::max(most_); }

  // The highest number given to note() in each of the last three periods, newest first.  A period
  // lasts from the start of one batch to the start of the next.  One period is not enough, because
  // two groups of clients may take turns.
  std::array<std::size_t, 3> most_{};
};

}  // namespace holdfast::protocol_server
