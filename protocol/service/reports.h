#pragma once

// What the members of a service tell each other several times a second, and the counting of their
// votes (ADR 0030).  A report may be lost or late; the next one replaces it.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/model/membership.h"
#include "protocol/service/answer_digests.h"

namespace holdfast::protocol_service {

struct ServiceReport {
  enum class Standing : std::uint8_t {
    kAgrees,
    kSkipped,  // it has skipped a command, and votes only with others that have
    kDiffers,  // it contradicts the log or a quorum, and has no vote
  };

  // The name and the versions of the member's program.
  std::string name;
  std::uint32_t oldest = 1;
  std::uint32_t newest = 1;
  Standing standing = Standing::kAgrees;
  ServiceVote check = {};
  ServiceVote mark = {};
  // The latest time of the log at which the service is known to have worked, or 0.
  std::uint64_t worked_ms = 0;
  // The free bytes on the member's disk, beyond those that it keeps in reserve.
  std::uint64_t room = 0;

  bool operator==(const ServiceReport&) const = default;
};

std::string encode_report(const ServiceReport& report);
std::optional<ServiceReport> decode_report(std::string_view bytes);

class ServiceReports {
 public:
  // A member counts as absent if its last report is older than this.
  static constexpr Duration kFresh = Duration::seconds(3);

  enum class Result : std::uint8_t {
    kOpen,      // more votes may decide
    kAgreed,    // a quorum, with this member, has its vote
    kOutvoted,  // a quorum has one other vote
    kSplit,     // the members that are there differ, and no vote has a quorum
  };

  // The members and the time for which reports are counted.
  struct Voters {
    const Configuration& members;
    NodeId self;
    Instant now;
  };

  void take(NodeId member, ServiceReport report, Instant now);

  // Returns null unless the member has a report that is at most `age_max` old.
  const ServiceReport* of(NodeId member, Instant now, Duration age_max = kFresh) const;

  // Returns the other members whose reports are missing, or fail `test`.
  std::vector<NodeId> failing(const Voters& voters,
                              const std::function<bool(const ServiceReport&)>& test) const;

  // Compares this member's vote `own.*which` (its check or its mark) with the votes of the others.
  // A ServiceVote::state of 0 matches any state.  If this member has skipped a command, all members
  // must agree with it, and not only a quorum.
  Result count(const Voters& voters,
               const ServiceReport& own,
               ServiceVote ServiceReport::*which) const;

  // True if this member and those with a recent report form a quorum, and every one of them whose
  // vote at the mark differs from `own` is suspended.
  bool is_unopposed(const Voters& voters, const ServiceVote& own) const;

 private:
  struct Heard {
    ServiceReport report;
    Instant at;
  };

  std::map<NodeId, Heard> heard_;
};

}  // namespace holdfast::protocol_service
