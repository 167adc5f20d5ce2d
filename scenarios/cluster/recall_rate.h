#pragma once

// For the judge `bounded`: a backlog of frames from boots that a member has not checked must not
// prompt a recall each, because every recall causes three further frames.

#include <cstdint>

#include "protocol/env/time.h"

namespace holdfast::scenarios {

class RecallRate {
 public:
  // Counts a recall of a member whose shortest pause before a repeated request is `resend_min`.
  // Returns false if it has prompted more than a few for each of `machines` in a quarter of that.
  bool allows_one_more(Instant now, Duration resend_min, int machines) {
    if (now >= since_ + resend_min / 4) {
      since_ = now;
      recalls_ = 0;
    }
    return ++recalls_ <= kRecallsEach * machines;
  }

 private:
  // The member's clock may run faster than the world's, and a new boot asks again.
  static constexpr std::int64_t kRecallsEach = 3;

  Instant since_;
  std::int64_t recalls_ = 0;
};

}  // namespace holdfast::scenarios
