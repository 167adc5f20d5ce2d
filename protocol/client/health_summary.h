#pragma once

// Summarizes a cluster's health for an operator: whether appends work, and what to do next.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/client/messages.h"

namespace holdfast::protocol_client {

struct SeenMember {
  NodeId id;
  // The member's status, or nullopt if the member did not report one.
  std::optional<MemberStatus> status;
  // True if the member is running but replies only that it is not ready yet.
  bool is_starting = false;
};

struct HealthSummary {
  enum class Level : std::uint8_t {
    kWell,
    kAtRisk,   // appends work, or will in a moment, but something needs attention
    kRefused,  // appends are refused because the leader's disk is nearly full
    kStopped,  // appends do not work because fewer than a quorum of members can vote
  };

  Level level = Level::kWell;
  // `answer` says whether appends work.  `next_step` says what the operator should do, and is empty
  // if there is nothing to do.
  std::string answer;
  std::string next_step;
};

// Returns "well", "at_risk", "refused" or "stopped".
std::string_view name_of(HealthSummary::Level level);

// Summarizes the status of all members.  The result agrees with health_of() (health.h) on whether a
// quorum can vote and whether appends are refused.
HealthSummary health_summary_of(std::span<const SeenMember> members);

// Returns the summary that one machine can give from its `own` status, without asking the others.
// `members` is the number of members in the cluster.
HealthSummary health_summary_alone(const MemberStatus& own, std::size_t members);

}  // namespace holdfast::protocol_client
