#pragma once

// Keeps the reads that wait for a position which this member has not learned yet
// (ReadRequest::await).  A position is *learned* when the member knows its chosen value.  A read
// that waits here needs no fiber, and so no stack.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/link/live_callbacks.h"
#include "protocol/link/loop.h"
#include "protocol/server/request_handler.h"

namespace holdfast::protocol_server {

class WaitingReads {
 public:
  struct Host {
    // Returns true if the member has learned the position, or has truncated it.
    std::function<bool(Position)> is_learned;
    // Receives each waiting read once its position is learned.
    std::function<void(PendingRequest)> resume;
    // Returns the error for a read that should not wait here, because the member is out of touch.
    // It is asked every `check_interval` while reads wait.  May be left empty.
    std::function<std::optional<Failed>()> staleness = {};
    Duration check_interval = Duration::seconds(1);
  };

  // `loop` must outlive this object.  At most `reads_max` reads wait at the same time.
  WaitingReads(Loop& loop, std::size_t reads_max, Host host);

  WaitingReads(const WaitingReads&) = delete;
  WaitingReads& operator=(const WaitingReads&) = delete;

  // True if `request` is a read that awaits a position which is not learned yet.
  bool must_wait(const Request& request) const;

  // Keeps the read until its position is learned.  The read is answered with the error kOverloaded
  // if too many reads wait already, and with kNotCaughtUp if its timeout passes first.  Requires:
  // must_wait(read.request).
  void add(PendingRequest read);

  // Reports that the member has learned a position.  May be called while the Node is handling an
  // event, because the reads are resumed later, from the event loop.
  void on_learned();

  std::size_t size() const { return reads_.size(); }

  void check_state() const;

 private:
  struct Read {
    PendingRequest pending;
    Instant deadline;
  };

  // Resumes the reads whose position is learned, and fails those whose deadline has passed.
  void check();
  void check_by(Instant deadline);

  Loop& loop_;
  const std::size_t reads_max_;
  const Host host_;
  std::vector<Read> reads_;
  bool is_check_posted_ = false;
  LiveCallbacks posted_checks_;
  // The time of the next check, for which `timer_` is set.
  Instant next_deadline_ = Instant::never();
  Timer timer_;
  // Posted tasks hold a weak pointer to this, and do nothing after this object is destroyed.
  const std::shared_ptr<WaitingReads*> self_ = std::make_shared<WaitingReads*>(this);
};

}  // namespace holdfast::protocol_server
