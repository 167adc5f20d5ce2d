#pragma once

// A member that starts again within its process gets a new event loop.  A signal that the old loop
// has not handled would be lost, and one that arrives between the loops would kill the process.

#include <csignal>
#include <initializer_list>
#include <optional>
#include <utility>

#include "real/ports/event_loop.h"

namespace holdfast::real {

// Catches signals for as long as it exists.  The loops of members still get them too.
class StopSignals {
 public:
  explicit StopSignals(std::initializer_list<int> signals) {
    loop_.catch_signals(signals, [this](int number) {
      has_more_ = true;
      if (number == SIGHUP) {
        has_hangup_ = true;
      } else {
        stop_ = number;
      }
    });
  }

  // Returns a signal other than SIGHUP, if one has arrived.  Does not wait.
  std::optional<int> arrived() {
    poll();
    return stop_;
  }

  // Returns true if a SIGHUP has arrived since the last call.  Does not wait.
  bool take_hangup() {
    poll();
    return std::exchange(has_hangup_, false);
  }

 private:
  // Runs the callbacks of all signals that have arrived, without waiting.  A deferred task ends the
  // run, because it comes after all callbacks that are ready.  It is deferred from a posted
  // callback, because the loop runs deferred tasks only in a turn that a callback has begun.
  void poll() {
    do {
      bool is_over = false;
      loop_.post([&] { loop_.defer([&is_over] { is_over = true; }); });
      loop_.run_until([&is_over] { return is_over; });
    } while (std::exchange(has_more_, false));
  }

  EventLoop loop_;
  bool has_more_ = false;
  bool has_hangup_ = false;
  std::optional<int> stop_;
};

}  // namespace holdfast::real
