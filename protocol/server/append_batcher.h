#pragma once

// Holds appends back for a moment, so that several of them share one network message and one disk
// sync.  BatchPolicy (batch_policy.h) decides how long the appends wait.

#include <cstddef>
#include <functional>
#include <vector>

#include "protocol/link/loop.h"
#include "protocol/server/batch_policy.h"
#include "protocol/server/request_handler.h"

namespace holdfast::protocol_server {

class AppendBatcher {
 public:
  // `loop` must outlive this object.  `wait_ended` is called from a timer when the waiting appends
  // may be due; it should call take_batch() again.
  AppendBatcher(Loop& loop, std::function<void()> wait_ended);

  // Adds an append to the next batch.
  void add(PendingRequest append);

  // True if no append is waiting.
  bool empty() const { return batch_.empty(); }

  // Returns the waiting appends in order of arrival, if there are enough of them or the oldest has
  // waited long enough.  Otherwise returns nothing and sets the timer.
  std::vector<PendingRequest> take_batch();

  // Must be called when a request that take_batch() returned is answered, with its number of
  // entries.
  void on_answered(std::size_t entries = 1);

  std::size_t size() const { return batch_.size(); }

  std::size_t in_progress() const { return in_progress_; }

  bool is_timer_set() const { return timer_.is_set(); }

  void check_state() const;

 private:
  Loop& loop_;
  BatchPolicy policy_;
  std::vector<PendingRequest> batch_;
  // The number of entries in `batch_`.
  std::size_t entries_ = 0;
  // When the oldest append in `batch_` arrived.
  Instant oldest_arrival_;
  // The number of entries that take_batch() returned and that are not answered yet.
  std::size_t in_progress_ = 0;
  Timer timer_;
  // The time for which `timer_` was last set.
  Instant timer_at_;
};

}  // namespace holdfast::protocol_server
