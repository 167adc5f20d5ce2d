#pragma once

// Collects the status of all members and listeners (the non-voting machines that copy the log from
// them).  Used by `holdfast status`, `holdfast doctor` and the status page.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/cluster_client.h"
#include "protocol/client/health_summary.h"

namespace holdfast::protocol_client {

// A machine that lags by more than this many positions is further behind than load alone explains.
inline constexpr std::uint64_t kFarBehind = 10'000;

// An estimate of a machine's wall clock, made from one status request.
struct ClockReading {
  // The time on the machine's clock minus the time on the client's clock (Dialer::now()).
  std::int64_t offset_ms = 0;
  // The maximum error of `offset_ms` in either direction.
  std::int64_t uncertainty_ms = 0;
};

struct Survey {
  struct Row {
    ClientOptions::Member member;
    ClientResult<MemberStatus> status;
    // The number of positions by which this member is behind the most advanced member.  A machine's
    // progress is how much of the log it has *learned*, that is, knows to be chosen.
    std::uint64_t lag = 0;
    // Unset if the member does not answer.
    std::optional<ClockReading> clock{};
    CoordinatorTrouble trouble = CoordinatorTrouble::kNone;
    // The member's setting `entry_bytes_max`, the size limit for an entry.  Set by
    // survey_with_holds().
    std::optional<std::size_t> entry_bytes_max{};
  };

  // A machine that learns the log but does not vote.
  struct Listener {
    std::string address;
    // The machine from which it learns the log: a text like "member 2", or another listener's
    // address.
    std::string upstream;
    // The number of hops from a member; 1 if the listener learns directly from a member.
    std::uint32_t depth = 1;
    ClientResult<Branch> branch;
    std::uint64_t lag = 0;
    // The address at which the listener serves clients.  Empty if it has not announced one.
    std::string client_address{};
  };

  // One row for each current member or, if no member answers, for each member in the configuration.
  std::vector<Row> rows;
  // The listeners in depth-first order: each is followed by those that learn from it.  A listener
  // that has stopped asking for new entries is missing from the list.
  std::vector<Listener> listeners;
  // True if the survey ran out of time or reached its size limit, so that more listeners may exist.
  bool has_more_listeners = false;
  // The range of the log according to the members that answered.  `next` is the first position that
  // none of them has learned.
  Position begin;
  Position next;
  // A sentence about the membership change that is under way, or empty if there is none.
  std::string change;
  HealthSummary health_summary;
  // Set by survey_with_holds(), if the coordinator shows the retention to this client.
  std::optional<RetentionReport> retention{};
  // The listeners that have learned from a machine within the last day, and now learn from none.
  std::vector<Branch::Gone> gone{};
  // The positions that restores have left out.
  RestoreGaps gaps{};
};

// Surveys the cluster.  `patience` is the timeout for each member.  The search for listeners as a
// whole is limited to `patience` or two seconds, whichever is shorter.
Survey survey(ClusterClient& client, Duration patience);

// Like survey(), but asks every listener, however long that takes.  It is for callers that would
// draw a wrong conclusion from a missing listener.
Survey survey_with_all_listeners(ClusterClient& client, Duration patience);

// Like survey(), but also compares the members' limits on entries, and asks the coordinator for the
// holds, which takes the role `read`.  That question also shows whether the coordinator admits
// clients and completes its writes; if it does not complete them, the call takes 4 s longer.
Survey survey_with_holds(ClusterClient& client, Duration patience);

// Returns the percentage of the log, from 0 to 100, that a machine with this `lag` has learned.
std::uint64_t percent_learned(const Survey& found, std::uint64_t lag);

// Asks a member for its status, as survey() does.  A member without room for another connection is
// running, and writers get in by retrying.  So this retries as well, until `patience` is over.
ClientResult<MemberStatus> status_with_retries(ClusterClient& client,
                                               NodeId member,
                                               Duration patience);

}  // namespace holdfast::protocol_client
