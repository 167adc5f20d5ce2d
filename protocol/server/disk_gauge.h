#pragma once

// Checks a member's disk periodically, for two problems.  The first is a file system that is nearly
// full; the gauge notices this while there is still room for votes, truncations and LevelDB's
// compactions.  The second is a disk that has stopped responding.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "protocol/client/messages.h"
#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_server {

class DiskGauge {
 public:
  // Returns the bytes that the process's user account may still write, or nothing if that cannot be
  // determined.
  using FreeBytes = std::function<std::optional<std::uint64_t>()>;

  static constexpr Duration kSilence = Duration::seconds(5);

  // Each check calls these functions after it has measured the free space.  Either may be empty.
  struct Hooks {
    // Returns how long the oldest unfinished write has waited for the disk.  If that time reaches
    // `silence_limit`, the disk is reported as silent, which means that it does not respond.
    std::function<Duration()> commit_waits = {};
    Duration silence_limit = kSilence;
    // Called after each check.
    std::function<void()> checked = {};
  };

  // `loop` and `journal` (the log of messages for operators) must outlive the gauge.  Space is low
  // when fewer than `reserve` bytes are free, so it is never low if `reserve` is 0.
  DiskGauge(Loop& loop, Journal& journal, std::uint64_t reserve, FreeBytes free_bytes, Hooks hooks);

  // Checks the disk now, and periodically from now on.
  void begin();

  // True if space is low.  Space becomes low when less than the reserve is free, and stays low
  // until clearly more than the reserve is free, so that the state does not change back and forth.
  bool is_low() const { return is_low_; }

  std::uint64_t reserve() const { return reserve_; }

  // While space is low, returns the number of free bytes at which that state ends.  Otherwise
  // returns nothing.
  std::optional<std::uint64_t> wanted_bytes() const;

  DiskStatus status() const;

  // The free bytes at the last check.
  std::uint64_t free_bytes() const { return free_; }

  void check_state() const;

 private:
  void look();
  void look_at_space();
  void look_at_silence();

  Loop& loop_;
  Journal& journal_;
  std::uint64_t reserve_;
  FreeBytes ask_;
  Hooks hooks_;
  Timer timer_;
  std::uint64_t free_ = 0;
  bool is_low_ = false;
  // How long the disk has been silent; zero while that time is below the limit.
  Duration silent_;
};

}  // namespace holdfast::protocol_server
