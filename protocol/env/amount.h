#pragma once

// An amount of something that is in use, such as the bytes in a queue, together with its limit.
//
// A count that is too high does no visible harm until it reaches its limit, and short runs never
// get there.  So the simulator lowers each limit, and often calls check_state() of the class that
// owns the amount, which counts again what is really in use.

#include <cstdint>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

namespace holdfast {

// What a check of the state may assume.  kIdle: all faults have ended, and no call is open.
enum class Activity : std::uint8_t { kBusy, kIdle };

class Amount {
 public:
  // For a limit that is a setting.  Seeds draw small settings.
  explicit Amount(std::uint64_t limit) : limit_(limit) {}

  // For a limit that is a constant.  Seeds lower it by its row in lowered_limits.h.
  Amount(Limit name, std::uint64_t limit) : limit_(lowered(name, limit)) {}

  std::uint64_t used() const { return used_; }

  std::uint64_t limit() const { return limit_; }

  bool is_full() const { return used_ >= limit_; }

  bool has_room_for(std::uint64_t more) const { return used_ + more <= limit_; }

  // May pass the limit, because some owners admit one item that is larger than all of it.
  void add(std::uint64_t more) { used_ += more; }

  void remove(std::uint64_t less) {
    HOLDFAST_REQUIRE(less <= used_, less, used_);
    used_ -= less;
  }

  void clear() { used_ = 0; }

 private:
  std::uint64_t used_ = 0;
  std::uint64_t limit_;
};

}  // namespace holdfast
