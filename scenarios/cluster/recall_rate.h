#pragma once

// For the judge `bounded`.  When a member gets a frame from a newly started process, it sends a
// *recall*: a request that checks whether that process runs on an older copy of its disk.  A
// backlog of such frames must not prompt one recall each, because every recall causes three further
// frames.

#include <cstdint>

#include "protocol/env/time.h"

namespace holdfast::scenarios {

class RecallRate {
 public:
  // Counts a recall that a member has sent; `resend_min` is its shortest pause before a repeated
  // request.  Returns false if it has sent more than kRecallsEach for each of `machines` within a
  // quarter of `resend_min`.
  bool allows_one_more(Instant now, Duration resend_min, int machines) {
    if (now >= since_ + resend_min / 4) {
      since_ = now;
      recalls_ = 0;
    }
    return ++recalls_ <= kRecallsEach * machines;
  }

 private:
  // One recall per machine is the rule.  More are allowed, because the member's clock may run
  // faster than the world's, and because a member asks again after a restart.
  static constexpr std::int64_t kRecallsEach = 3;

  Instant since_;
  std::int64_t recalls_ = 0;
};

}  // namespace holdfast::scenarios
