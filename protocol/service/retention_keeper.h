#pragma once

// Carries the log's retention out while this member coordinates (docs/operate/retention.md).
//
// One wrong clock must not empty the log.  So its QuorumClock gives entries their times, and they
// go by their age only at a time that the clocks of a quorum have reached.

#include <cstdint>
#include <optional>

#include "protocol/link/journal.h"
#include "protocol/node.h"
#include "protocol/service/client_connection.h"
#include "protocol/service/dispatcher.h"
#include "protocol/service/quorum_clock.h"

namespace holdfast::protocol_service {

class RetentionKeeper {
 public:
  static constexpr Duration kInterval = Duration::seconds(1);

  // What is given by reference outlives it; the node's fibers end before it.
  RetentionKeeper(const Node& node,
                  Dispatcher& dispatcher,
                  const ClientConnection::Context& context,
                  Journal& journal,
                  Duration interval);

  // Of its last look; none: this member does not coordinate, or the log has no limit.
  const std::optional<RetentionReport>& report() const { return report_; }

  std::uint64_t removed_bytes() const { return removed_bytes_; }

 private:
  void tick();
  void ask(const RetentionRequest& request);
  void take(const RetentionRequest& request, const Response& response);
  void carry_out();

  const Node& node_;
  Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  Journal& journal_;
  const Duration interval_;
  QuorumClock clock_;
  bool is_asking_ = false;
  std::optional<RetentionReport> report_;
  std::uint64_t removed_bytes_ = 0;
  Instant next_warning_;
  Timer timer_;
};

}  // namespace holdfast::protocol_service
