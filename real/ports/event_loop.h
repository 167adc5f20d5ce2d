#pragma once

// The event loop of the thread that runs a member.  It turns activity on sockets, timers, signals
// and completed disk jobs into callbacks, and runs those one at a time.  Other threads may only
// call post().

#include <cstddef>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>

#include "protocol/link/loop.h"

#include "real/wire/monotonic.h"

namespace boost::asio {
class io_context;  // NOLINT(readability-identifier-naming): Boost's name
}

namespace holdfast::real {

class EventLoop final : public Loop {
 public:
  EventLoop();
  ~EventLoop() override;

  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  // May be called from any thread.
  void post(std::function<void()> task) override;

  // Runs `task` at the end of the current iteration; the loop does not poll the kernel between
  // deferred tasks.  Call it only on the loop's thread.
  void defer(std::function<void()> task) override;

  // Like defer(), but `task` runs before all tasks that are already deferred.
  void defer_first(std::function<void()> task);

  // Runs callbacks until `done` returns true.  `done` is checked at the start and after every
  // callback.
  void run_until(const std::function<bool()>& done);

  Instant now() const override { return monotonic_now(); }

  std::shared_ptr<Alarm> make_alarm(std::function<void()> fired) override;

  // Handles these signals by calling `on_signal` with the signal's number, instead of their default
  // action.  Only one handler can be set at a time, and it stays in effect as long as the loop
  // exists.
  void catch_signals(std::initializer_list<int> signals, std::function<void(int)> on_signal);

  // The size of read_buffer(), a shared buffer for data that is read and processed within one
  // callback.  The next callback may overwrite it.
  static constexpr std::size_t kReadBytes = 256 << 10;
  std::span<char> read_buffer();

  // Gives the other files of this folder access to Boost.Asio.
  boost::asio::io_context& context();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::real
