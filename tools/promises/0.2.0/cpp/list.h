#pragma once

// A state machine for release 0.2.0, which the other programs run and test.  NEVER EDITED.

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <holdfast/log.h>

// One list of texts, rebuilt from the log in every life.
class List final : public holdfast::StateMachine {
 public:
  List(holdfast::Host& host, holdfast::Duration patience)
      : host_(host),
        patience_(patience),
        changed_(host.scheduler()) {}

  void run() override {
    holdfast::Follower follower(host_.node());
    while (true) {
      const holdfast::Follower::Batch batch = follower.next();
      if (batch.kind == holdfast::Follower::Kind::kTruncated) {
        if (batch.truncated_at < batch.next) host_.stop("a truncation lies below the beginning");
        follower.seek(batch.next);
      }
      for (const holdfast::Entry& entry : batch.entries)
        items_ += *entry.bytes;
      next_ = follower.position();
      changed_.notify_all();
    }
  }

  void lead() override {
    has_led_ = true;
    host_.note("leads");
    changed_.notify_all();
  }

  void await_lead() {
    changed_.await([&] { return has_led_; });
  }

  holdfast::Outcome append(const std::string& item, holdfast::IdempotencyKey id) {
    const auto bytes = std::make_shared<const std::string>(item);
    const holdfast::Outcome outcome = host_.log().current_writer().append(bytes, id).outcome;
    host_.moment("appended");
    return outcome;
  }

  std::optional<std::string> get() {
    const auto end = host_.log().reader().barrier(patience_);
    const auto is_applied = [&] { return !*end || next_ > **end; };
    if (!end || !changed_.await_until(host_.scheduler().now() + patience_, is_applied)) return {};
    return items_;
  }

  holdfast::Host& host() { return host_; }

  holdfast::Position next() const { return next_; }

  const std::string& items() const { return items_; }

  std::string digest() const {
    return std::to_string(next_.value) + (has_led_ ? "+" : "-") + items_;
  }

 private:
  holdfast::Host& host_;
  const holdfast::Duration patience_;
  holdfast::Event changed_;
  holdfast::Position next_;
  std::string items_;
  bool has_led_ = false;
};
