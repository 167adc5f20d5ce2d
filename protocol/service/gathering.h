#pragma once

// How long appends wait for others to begin with: a frame and a sync at each member cost the same
// for one entry as for fifty.
//
// Clients that were answered together come back one after the other.  So what has come waits until
// most of those are back that were there lately, and no longer than they would take.  Who is alone
// waits for nobody.

#include <algorithm>
#include <array>
#include <cstddef>

#include "protocol/env/time.h"

#include "protocol/link/namespaces.h"

namespace holdfast::protocol_service {

class Gathering {
 public:
  // What a frame and a sync cost is small for each of so many.
  static constexpr std::size_t kEnough = 64;
  static constexpr Duration kPatienceMax = Duration::milliseconds(2);
  // For each that is expected.
  static constexpr Duration kPatienceEach = Duration::microseconds(32);

  // So many appends wait or are under way now.
  void note(std::size_t appends) { most_.front() = std::max(most_.front(), appends); }

  // So many that have come are enough to begin with.
  bool is_enough(std::size_t gathered) const {
    return gathered >= kEnough || gathered * 10 >= expected() * 7;
  }

  // How long the first that came waits at most.
  Duration patience() const {
    return std::min(kPatienceEach * static_cast<std::int64_t>(expected()), kPatienceMax);
  }

  // Those that had gathered begin.
  void begin() { most_ = {0, most_[0], most_[1]}; }

 private:
  std::size_t expected() const { return std::ranges::max(most_); }

  // The most appends there were since the last ones began, and before that.  Two groups may be
  // under way in turns, and neither sees all.
  std::array<std::size_t, 3> most_{};
};

}  // namespace holdfast::protocol_service
