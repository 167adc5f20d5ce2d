#pragma once

// Finds out which process answers at a member's address now (Hello::process), without disturbing
// the connection to that member.

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "protocol/link/dial.h"
#include "protocol/link/hello.h"

namespace holdfast::protocol_link {

class ProcessProbe {
 public:
  // Calls `address` as a guest.  `found` runs once if the call is welcomed, and else never.
  ProcessProbe(const Dial& dial,
               const Address& address,
               Hello hello,
               std::function<void(std::uint64_t process)> found) {
    hello.party = Party::kNonVoter;
    const auto greet = [this, hello] {
      connection_->send(std::make_shared<const std::string>(encode(hello)));
    };
    const auto hear = [this, found = std::move(found)](const Frame& frame) {
      const auto welcome = decode_welcome(*frame);
      if (welcome && welcome->verdict == Verdict::kWelcome) found(welcome->process);
      connection_->close();
    };
    connection_ = dial(address,
                       {.frame_bytes_max = kHelloBytesMax, .queue_bytes_max = kHelloBytesMax},
                       {.connected = greet, .frame = hear, .closed = [](const std::string&) {}});
  }

  ~ProcessProbe() { connection_->close(); }

  ProcessProbe(const ProcessProbe&) = delete;
  ProcessProbe& operator=(const ProcessProbe&) = delete;

 private:
  ConnectionPtr connection_;
};

}  // namespace holdfast::protocol_link
