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

// What further questions (survey.h) have shown about a member that coordinates.
enum class CoordinatorTrouble : std::uint8_t {
  kNone,
  kUnreachable,  // other members hear it, but its client address does not answer
  kOverloaded,   // it refuses requests, because it has too many in progress
  kHasRival,     // another member coordinates too, and each is connected to a quorum
  kStuck,        // a quorum does not confirm its writes
};

struct SeenMember {
  NodeId id;
  // The member's status, or nullopt if the member did not report one.
  std::optional<MemberStatus> status;
  // True if the member is running but replies only that it is not ready yet.
  bool is_starting = false;
  CoordinatorTrouble trouble = CoordinatorTrouble::kNone;
  // True if the member is starting, and repairs its directory first.
  bool is_repairing = false;
};

struct HealthSummary {
  enum class Level : std::uint8_t {
    kWell,
    kAtRisk,   // appends work, or will in a moment, but something needs attention
    kRefused,  // a quorum votes, but appends are refused or unsafe
    kStopped,  // appends get no answer: there is no quorum, or no coordinator that works
  };

  Level level = Level::kWell;
  // `answer` says whether appends work.  `next_step` says what the operator should do, and is empty
  // if there is nothing to do.
  std::string answer;
  std::string next_step;
};

// Returns "well", "at_risk", "refused" or "stopped".
std::string_view name_of(HealthSummary::Level level);

// Summarizes the status of all members.  Where health_of() (health.h) finds that no quorum can vote
// or that appends are refused, so does this, except that a member without a status votes if the
// coordinator hears it.  docs/operate/monitor.md lists the further causes.
HealthSummary health_summary_of(std::span<const SeenMember> members);

// Returns the summary that one machine can give from its `own` status, without asking the others.
// `members` is the number of members in the cluster.
HealthSummary health_summary_alone(const MemberStatus& own, std::size_t members);

}  // namespace holdfast::protocol_client
