#pragma once

// A Loop for unit tests, whose time moves only when the test says so.

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/link/loop.h"

namespace holdfast::protocol_server {

class TestLoop final : public Loop {
 public:
  Instant now() const override { return now_; }

  void post(std::function<void()> task) override { tasks_.push_back(std::move(task)); }

  void defer(std::function<void()> task) override { post(std::move(task)); }

  std::shared_ptr<Alarm> make_alarm(std::function<void()> fired) override {
    return alarms_.emplace_back(std::make_shared<TestAlarm>(std::move(fired)));
  }

  // Advances the time, runs the posted tasks, and then fires each alarm that is due.
  void advance(Duration time) {
    now_ = now_ + time;
    for (const auto& task : std::exchange(tasks_, {}))
      task();
    for (const auto& alarm : alarms_)
      alarm->fire_if_due(now_);
  }

 private:
  class TestAlarm final : public Alarm {
   public:
    explicit TestAlarm(std::function<void()> fired) : fired_(std::move(fired)) {}

    void set(Instant at) override { at_ = at; }

    void cancel() override { at_ = Instant::never(); }

    bool is_set() const override { return at_ != Instant::never(); }

    void fire_if_due(Instant now) {
      if (at_ > now) return;
      cancel();
      fired_();
    }

   private:
    const std::function<void()> fired_;
    Instant at_ = Instant::never();
  };

  Instant now_;
  std::vector<std::function<void()>> tasks_;
  std::vector<std::shared_ptr<TestAlarm>> alarms_;
};

}  // namespace holdfast::protocol_server
