#pragma once

// Reads the wall clocks of the other members at their client addresses, and gives the dispatcher
// the time for new entries (docs/operate/retention.md, Clocks).
//
// Every member does so once entries have times, so that a new coordinator has readings at once.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "protocol/link/journal.h"
#include "protocol/node.h"
#include "protocol/service/client_connection.h"
#include "protocol/service/clock_readings.h"
#include "protocol/service/dispatcher.h"

namespace holdfast::protocol_service {

class QuorumClock {
 public:
  // What is given by reference outlives it.  Clocks that disagree are read every `interval`.
  QuorumClock(const Node& node,
              Dispatcher& dispatcher,
              const ClientConnection::Context& context,
              Journal& journal,
              Duration interval);
  ~QuorumClock();

  QuorumClock(const QuorumClock&) = delete;
  QuorumClock& operator=(const QuorumClock&) = delete;

  // None: the clocks of too few members are known.
  std::optional<ClockReadings::Bounds> bounds();

 private:
  struct ClockRequest {
    std::unique_ptr<ClientConnection> connection;
    // When the call began; once the line is up, when the request left.
    Instant asked;
  };

  ClockReadings::Now read_clocks();
  bool is_needed() const;
  bool agrees(ClockReadings::Now now) const;
  bool waits(ClockReadings::Now now) const;
  std::optional<std::uint64_t> time_for_entry();
  void tick();
  void ask(NodeId member);
  void take(NodeId member, const Response& response);
  void warn(ClockReadings::Now now);

  const Node& node_;
  Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  Journal& journal_;
  const Duration interval_;
  ClockReadings readings_;
  std::map<NodeId, ClockRequest> requests_;
  // Unless a quorum of clocks agrees, entries wait until all other members are in this set: those
  // with a reading, and those for which the wait has ended.
  std::set<NodeId> settled_;
  // Ticks of that wait during which this member knew a coordinator, so that a quorum was up.
  int ticks_waited_ = 0;
  // The timer is set for a tick of that wait.
  bool is_polling_fast_ = false;
  Instant next_round_;
  Instant next_warning_;
  Timer timer_;
};

}  // namespace holdfast::protocol_service
