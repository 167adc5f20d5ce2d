#pragma once

// Reads the wall clocks of the other members, and computes the timestamps for new log entries from
// them (docs/operate/retention.md, Clocks).  The timestamps go to the Dispatcher, which starts
// clients' appends.
//
// Every member reads the clocks, and not only the coordinator.  This way a newly elected
// coordinator already has readings.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "protocol/link/journal.h"
#include "protocol/link/mesh.h"
#include "protocol/link/welcome_probe.h"
#include "protocol/node.h"
#include "protocol/server/client_connection.h"
#include "protocol/server/clock_readings.h"
#include "protocol/server/dispatcher.h"

namespace holdfast::protocol_server {

class QuorumClock {
 public:
  struct Settings {
    // While the clocks disagree, they are read once per interval; while they agree, less often.
    Duration interval;
    // Returns the connections between the members.  Clocks are read at the addresses for members,
    // which members always reach.
    std::function<Mesh&()> mesh;
  };

  // The references must outlive this object.
  QuorumClock(const Node& node,
              Dispatcher& dispatcher,
              const ClientConnection::Context& context,
              Journal& journal,
              const Settings& settings);
  ~QuorumClock();

  QuorumClock(const QuorumClock&) = delete;
  QuorumClock& operator=(const QuorumClock&) = delete;

  // Returns an interval that contains the true time, or nothing if too few clocks have been read.
  std::optional<ClockReadings::Bounds> bounds();

  void check_state() const;

 private:
  struct ClockRequest {
    // When the request was sent; until the connection is up, when the attempt to connect began.
    Instant asked;
    std::unique_ptr<WelcomeProbe> probe;
  };

  ClockReadings::Now read_clocks();
  bool is_needed() const;
  bool agrees(ClockReadings::Now now) const;
  bool waits(ClockReadings::Now now) const;
  std::optional<EntryTime> time_for_entry();
  void tick();
  void ask(NodeId member);
  void take(NodeId member, std::uint64_t clock_ms);
  void warn(ClockReadings::Now now);

  const Node& node_;
  Dispatcher& dispatcher_;
  const ClientConnection::Context& context_;
  Journal& journal_;
  const Duration interval_;
  const std::function<Mesh&()> mesh_;
  ClockReadings readings_;
  std::map<NodeId, ClockRequest> requests_;
  // The other members whose clocks have been read, or for whose answers this member has stopped
  // waiting.  Unless the clocks of a quorum agree, appends wait until all other members are in this
  // set.
  std::set<NodeId> settled_;
  // The number of timer ticks for which appends have waited.  A tick counts only while a
  // coordinator is known, because only then is a quorum known to be running and able to answer.
  int ticks_waited_ = 0;
  // True while appends wait for readings, and the timer therefore ticks at a shorter interval.
  bool is_polling_fast_ = false;
  Instant next_round_;
  Instant next_warning_;
  Timer timer_;
};

}  // namespace holdfast::protocol_server
