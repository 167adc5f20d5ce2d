#include "real/ports/event_loop.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

namespace holdfast::real {

namespace asio = boost::asio;

// A turn of the loop ends after this many callbacks even if more are ready, so that deferred tasks
// are not starved.
constexpr int kTurnCalls = 64;

struct EventLoop::Impl {
  // The hint 1 tells Asio that only one thread runs the context.  Other threads only post to it.
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  asio::signal_set signals{context};
  std::function<void(int)> on_signal;
  std::deque<std::function<void()>> deferred;
  // Deferred tasks run once no callback is ready, or after kTurnCalls callbacks.  `calls` counts
  // the callbacks that ran while a task waited.  `ending` is set while only deferred tasks run.
  int calls = 0;
  bool ending = false;
  std::array<char, kReadBytes> read_buffer;

  // Runs one callback or one deferred task.
  void run_one() {
    if (deferred.empty()) {
      calls = 0;
      ending = false;
      context.run_one();
      return;
    }
    if (!ending && ++calls < kTurnCalls && context.poll_one() > 0) return;
    ending = true;
    const auto task = std::move(deferred.front());
    deferred.pop_front();
    task();
  }

  void await_signal() {
    signals.async_wait([this](const boost::system::error_code& error, int number) {
      if (error) return;
      on_signal(number);
      await_signal();
    });
  }
};

EventLoop::EventLoop() : impl_(std::make_unique<Impl>()) {}

EventLoop::~EventLoop() = default;

void EventLoop::post(std::function<void()> task) {
  asio::post(impl_->context, std::move(task));
}

void EventLoop::defer(std::function<void()> task) {
  impl_->deferred.push_back(std::move(task));
}

void EventLoop::defer_first(std::function<void()> task) {
  impl_->deferred.push_front(std::move(task));
}

void EventLoop::run_until(const std::function<bool()>& done) {
  while (!done())
    impl_->run_one();
}

void EventLoop::catch_signals(std::initializer_list<int> signals,
                              std::function<void(int)> on_signal) {
  for (const int number : signals)
    impl_->signals.add(number);
  impl_->on_signal = std::move(on_signal);
  impl_->await_signal();
}

std::span<char> EventLoop::read_buffer() {
  return impl_->read_buffer;
}

asio::io_context& EventLoop::context() {
  return impl_->context;
}

namespace {

// A pending wait shares ownership of the alarm, because it may complete after the Timer is
// destroyed.
class AsioAlarm final : public Loop::Alarm, public std::enable_shared_from_this<AsioAlarm> {
 public:
  AsioAlarm(asio::io_context& context, std::function<void()> fired)
      : timer_(context),
        fired_(std::move(fired)) {}

  void set(Instant at) override {
    is_set_ = true;
    timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::nanoseconds(at.ns())));
    timer_.async_wait([self = shared_from_this(), mine = ++generation_](auto) {
      if (!self->is_set_ || self->generation_ != mine) return;
      self->is_set_ = false;
      self->fired_();
    });
  }

  void cancel() override {
    is_set_ = false;
    timer_.cancel();
  }

  bool is_set() const override { return is_set_; }

 private:
  asio::steady_timer timer_;
  std::function<void()> fired_;
  bool is_set_ = false;
  // The generation distinguishes the current wait from earlier ones, because Asio cannot cancel a
  // wait that has already completed.
  std::uint64_t generation_ = 0;
};

}  // namespace

std::shared_ptr<Loop::Alarm> EventLoop::make_alarm(std::function<void()> fired) {
  return std::make_shared<AsioAlarm>(impl_->context, std::move(fired));
}

}  // namespace holdfast::real
