#pragma once

// Truncates the log according to its retention limits (a maximum age and size), while this member
// is the coordinator (docs/operate/retention.md).
//
// One wrong clock must not empty the log.  So the keeper owns a QuorumClock, which gives new
// entries their timestamps.  The keeper removes an entry for its age only if the entry is too old
// by the clocks of a quorum of members.

#include <cstdint>
#include <optional>

#include "protocol/link/journal.h"
#include "protocol/link/live_callbacks.h"
#include "protocol/node.h"
#include "protocol/server/client_connection.h"
#include "protocol/server/dispatcher.h"
#include "protocol/server/quorum_clock.h"

namespace holdfast::protocol_server {

class RetentionKeeper {
 public:
  static constexpr Duration kInterval = Duration::seconds(1);

  // The references must outlive the keeper, and the node's fibers must end before it is destroyed.
  // The limits are checked once per `settings.interval`.
  RetentionKeeper(const Node& node,
                  Dispatcher& dispatcher,
                  const ClientConnection::Context& context,
                  Journal& journal,
                  const QuorumClock::Settings& settings);

  // The result of the last check.  Empty if this member is not the coordinator, or if the log has
  // no limit.
  const std::optional<RetentionReport>& report() const { return report_; }

  std::uint64_t removed_bytes() const { return removed_bytes_; }

  void check_state() const;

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
  LiveCallbacks requests_;
  std::optional<RetentionReport> report_;
  std::uint64_t removed_bytes_ = 0;
  Instant next_warning_;
  Timer timer_;
};

}  // namespace holdfast::protocol_server
