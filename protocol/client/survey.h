#pragma once

// What all members, and the machines that learn from them, say of themselves: for `status`,
// `doctor` and the status page.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/cluster_client.h"
#include "protocol/client/health_summary.h"

namespace holdfast::protocol_client {

// In positions: more than load alone explains.
inline constexpr std::uint64_t kFarBehind = 10'000;

// A machine's wall clock, as far as one question can tell.
struct ClockReading {
  // What it showed, less what the clock of the client's dialer showed then.
  std::int64_t offset_ms = 0;
  // By how much that may be wrong either way.
  std::int64_t doubt_ms = 0;
};

struct Survey {
  struct Row {
    ClientOptions::Member member;
    ClientResult<MemberStatus> status;
    // How many positions it has not learned and another member has.
    std::uint64_t lag = 0;
    // None: it does not answer, or runs release 0.1.0.
    std::optional<ClockReading> clock{};
  };

  // A machine without a vote.
  struct Listener {
    std::string address;
    // "member 2", or the address of another listener.
    std::string upstream;
    // 1: it learns from a member.
    std::uint32_t depth = 1;
    ClientResult<Branch> branch;
    std::uint64_t lag = 0;
  };

  // Today's members or, if no member answers, those of the file.
  std::vector<Row> rows;
  // Each is followed by those below it.  One that has stopped asking its upstream is not found.
  std::vector<Listener> listeners;
  // There are further listeners, or may be, for which there was no time.
  bool has_more_listeners = false;
  // The log as the members that answer have it; `next` is the first position that none has learned.
  Position begin;
  Position next;
  // Empty, or a sentence about the change of members that is under way.
  std::string change;
  HealthSummary health_summary;
};

// Each member has `patience` to answer; all listeners together have as long, or two seconds.
Survey survey(ClusterClient& client, Duration patience);

// How much of the log a machine with this lag has, from 0 to 100.
std::uint64_t percent_learned(const Survey& found, std::uint64_t lag);

}  // namespace holdfast::protocol_client
