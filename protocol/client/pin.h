#pragma once

// A pin keeps retention from deleting what a backup or a long read has yet to copy
// (docs/operate/retention.md).  The copy can succeed without a pin, so a failed request to set the
// pin is not an error; it only delays the next such request.

#include <algorithm>
#include <string>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

class Pin {
 public:
  // `timeout` is that of each request.
  Pin(ClusterClient& client, const std::string& prefix, Duration timeout)
      : client_(client),
        name_(prefix + std::to_string(client.dialer().random().draw(RandomStream::kBackoff))),
        timeout_(std::min(timeout, client.options().silence)) {}

  // Pins the positions from `from` on.  Returns false if the coordinator says that `from` is
  // truncated already.
  bool set(Position from) {
    const auto report = client_.set_pin({name_, from}, timeout_);
    is_set_ |= report.has_value();
    due_ = client_.dialer().now() + (report ? timeout_ / 3 : timeout_ * 5);
    return !report || report->begin <= from;
  }

  // Like set(), unless the last request was only a moment ago.
  bool advance(Position from) { return client_.dialer().now() < due_ || set(from); }

  // Removes the pin.  If this is never called, the pin expires by itself.
  void release() {
    if (is_set_) set(Position::max());
  }

 private:
  ClusterClient& client_;
  const std::string name_;
  const Duration timeout_;
  Instant due_;
  bool is_set_ = false;
};

}  // namespace holdfast::protocol_client
