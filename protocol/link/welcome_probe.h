#pragma once

// Finds out which process answers at a member's address now, by getting a welcome (hello.h) from
// it.  The probe has a connection of its own, so the existing one to that member is not disturbed.

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "protocol/link/dial.h"
#include "protocol/link/hello.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_link {

class WelcomeProbe {
 public:
  // Connects to `address` as a machine without a vote.  `found` runs once if the other side accepts
  // the hello, and otherwise never.  `found` is allowed to destroy this object.
  WelcomeProbe(Loop& loop,
               const Dial& dial,
               const Address& address,
               Hello hello,
               std::function<void(const Welcome&)> found) {
    hello.party = Party::kNonVoter;
    const auto greet = [this, &loop, hello] {
      greeted_at_ = loop.now();
      connection_->send(std::make_shared<const std::string>(encode(hello)));
    };
    const auto hear = [this, found = std::move(found)](const Frame& frame) {
      const auto welcome = decode_welcome(*frame);
      const auto report = found;
      connection_->close();
      if (welcome && welcome->verdict == Verdict::kWelcome) report(*welcome);
    };
    connection_ = dial(address,
                       {.frame_bytes_max = kHelloBytesMax, .queue_bytes_max = kHelloBytesMax},
                       {.connected = greet, .frame = hear, .closed = [this](const std::string&) {
                          has_ended_ = true;
                        }});
  }

  ~WelcomeProbe() { connection_->close(); }

  WelcomeProbe(const WelcomeProbe&) = delete;
  WelcomeProbe& operator=(const WelcomeProbe&) = delete;

  // When the hello was sent, or nullopt if there is no connection yet.
  std::optional<Instant> greeted_at() const { return greeted_at_; }

  bool has_ended() const { return has_ended_; }

 private:
  std::optional<Instant> greeted_at_;
  bool has_ended_ = false;
  ConnectionPtr connection_;
};

}  // namespace holdfast::protocol_link
