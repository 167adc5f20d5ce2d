#pragma once

// Answers the requests for a service's events (ChangesRequest), and keeps those that must wait for
// the next event.  They need no fiber.

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/amount.h"

#include "protocol/link/loop.h"
#include "protocol/server/request_handler.h"

namespace holdfast::protocol_server {

class WaitingChanges {
 public:
  static constexpr std::size_t kConsumersMax = 1024;

  struct Host {
    // Like Replicator::changes().
    std::function<tl::expected<EventPage, Failed>(Position)> read;
    // Returns the error for all consumers if none should read at this machine.
    std::function<std::optional<Failed>()> refusal;
  };

  // `loop` must outlive this object.
  WaitingChanges(Loop& loop, Host host);

  WaitingChanges(const WaitingChanges&) = delete;
  WaitingChanges& operator=(const WaitingChanges&) = delete;

  // Requires: the request is a ChangesRequest.
  void add(PendingRequest pending);

  // Reports that there may be new events.  May be called in a step of the node.
  void on_changed();

  std::size_t size() const { return waiting_.size(); }

  void check_state() const;

 private:
  struct Waiting {
    PendingRequest pending;
    Instant deadline;
  };

  // Returns nullopt if the request must go on waiting.
  std::optional<Response> response_to(const Waiting& waiting,
                                      const std::optional<Failed>& refusal) const;
  void sweep();

  Loop& loop_;
  const Host host_;
  std::vector<Waiting> waiting_;
  Amount places_{Limit::kWaitingChanges, kConsumersMax};
  Timer sweep_due_;
};

}  // namespace holdfast::protocol_server
