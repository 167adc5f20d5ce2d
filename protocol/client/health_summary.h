#pragma once

// The first thing an operator wants to know of a cluster: do appends work, and what is to be done?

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
  // None: it does not answer.
  std::optional<MemberStatus> status;
  // It runs, and says only that it is not ready yet.
  bool is_starting = false;
};

struct HealthSummary {
  enum class Level : std::uint8_t {
    kWell,
    kAtRisk,   // appends work, or will in a moment, but something needs attention
    kRefused,  // the coordinator has no space
    kStopped,  // no quorum votes
  };

  Level level = Level::kWell;
  // One sentence each.  The next step is empty if there is nothing to do.
  std::string answer;
  std::string next_step;
};

// "well", "at_risk", "refused", "stopped"
std::string_view name_of(HealthSummary::Level level);

// From all members.  It agrees with health_of() on whether a quorum votes and appends are refused.
HealthSummary health_summary_of(std::span<const SeenMember> members);

// What one machine of a cluster with so many members can tell without asking the others.
HealthSummary health_summary_alone(const MemberStatus& own, std::size_t members);

}  // namespace holdfast::protocol_client
