#pragma once

// Notices that a member's file system is about to be full, while there is still room for what must
// go on: votes, truncations, and the files that LevelDB writes to get rid of others; and that its
// disk does not answer any more.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "protocol/client/messages.h"
#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_service {

class DiskGauge {
 public:
  // Bytes that are free to this user; none: it cannot be known.
  using FreeBytes = std::function<std::optional<std::uint64_t>()>;

  // Everything given outlives it.  A reserve of 0 is never low.
  DiskGauge(Loop& loop, Journal& journal, std::uint64_t reserve, FreeBytes free_bytes);

  static constexpr Duration kSilence = Duration::seconds(5);

  // Asks with every look how long the disk has been at the oldest job that others wait for.  From
  // `limit` on it is said to be silent.
  void watch_silence(std::function<Duration()> ask, Duration limit = kSilence) {
    ask_silence_ = std::move(ask);
    silence_limit_ = limit;
  }

  // `looked` is called after every look.
  void tell(std::function<void()> looked) { looked_ = std::move(looked); }

  // Looks now, and then every so often.
  void begin();

  // Less than the reserve was free when it looked last, and since then not so much more that it
  // would be low again at once.
  bool is_low() const { return is_low_; }

  std::uint64_t reserve() const { return reserve_; }

  // While it is low: what must be free for it to be well again.
  std::optional<std::uint64_t> wanted_bytes() const;

  DiskStatus status() const;

  // When it looked last.
  std::uint64_t free_bytes() const { return free_; }

 private:
  void look();
  void look_at_space();
  void look_at_silence();

  Loop& loop_;
  Journal& journal_;
  std::uint64_t reserve_;
  FreeBytes ask_;
  Timer timer_;
  std::uint64_t free_ = 0;
  bool is_low_ = false;
  std::function<Duration()> ask_silence_;
  Duration silence_limit_;
  // 0: less than that.
  Duration silent_;
  std::function<void()> looked_;
};

}  // namespace holdfast::protocol_service
