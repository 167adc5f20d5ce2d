#include "sim/network/step_loop.h"

#include <algorithm>
#include <optional>

namespace holdfast::sim {

class StepLoop::StepAlarm final : public Alarm, public std::enable_shared_from_this<StepAlarm> {
 public:
  StepAlarm(StepLoop& loop, std::function<void()> fired) : loop_(loop), fired_(std::move(fired)) {}

  void set(Instant at) override {
    cancel();
    turn_.emplace(at, ++loop_.turns_);
    loop_.timers_.emplace(*turn_, this);
    loop_.arm();
  }

  void cancel() override {
    if (turn_) loop_.timers_.erase(*turn_);
    turn_.reset();
  }

  bool is_set() const override { return turn_.has_value(); }

  void fire() {
    const auto self = shared_from_this();
    cancel();
    fired_();
  }

 private:
  StepLoop& loop_;
  std::function<void()> fired_;
  std::optional<Turn> turn_;
};

void StepLoop::set_alarm(Instant at) {
  alarm_ = at;
  arm();
}

void StepLoop::post(std::function<void()> task) {
  tasks_.push_back(std::move(task));
  arm();
}

std::shared_ptr<protocol_link::Loop::Alarm> StepLoop::make_alarm(std::function<void()> fired) {
  return std::make_shared<StepAlarm>(*this, std::move(fired));
}

bool StepLoop::take_alarm() {
  if (alarm_ > now()) return false;
  alarm_ = Instant::never();
  return true;
}

void StepLoop::run() {
  while (true) {
    if (!tasks_.empty()) {
      const std::function<void()> task = std::move(tasks_.front());
      tasks_.pop_front();
      task();
    } else if (!timers_.empty() && timers_.begin()->first.first <= now()) {
      timers_.begin()->second->fire();
    } else {
      return arm();
    }
  }
}

void StepLoop::arm() {
  const Instant timer = timers_.empty() ? Instant::never() : timers_.begin()->first.first;
  clock_.set_alarm(tasks_.empty() ? std::min(alarm_, timer) : now());
}

}  // namespace holdfast::sim
