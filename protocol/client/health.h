#pragma once

// Derives from the status of members whether clients can be served.  Used by readiness probes and
// by `holdfast status`.

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/client/options.h"

namespace holdfast::protocol_client {

// Describes, for people, the disk problem that keeps a member from working well as the coordinator
// (the leader): the disk does not respond or is nearly full.  Returns an empty string if there is
// no problem.
std::string trouble_of(const DiskStatus& disk);

// Returns why a machine with this status can neither serve nor redirect clients, or an empty string
// if the machine is ready.
std::string why_unready(const MemberStatus& status, const Branch& branch);

// The status that is shown in place of EMPTY during a repair, because the directory is not empty.
inline constexpr std::string_view kRepairingName = "REPAIRING";

// Returns the name of the machine's status, as operators see it.
std::string_view shown_status(const MemberStatus& status);

// Returns true if a repair could not save the member's vote, and its recovery has not begun.
bool has_lost_vote(const MemberStatus& status);

// Returns true if the member works on without lost positions that nobody has supplied.  Its
// `waits_for` then names them.
bool passes_over_lost(const MemberStatus& status);

// Says for how long a machine that is out of touch has not been up to date.
std::string out_of_touch_text(Duration age);

// Returns the members that vote but answer no coordinator.  They do not help to choose entries.
std::vector<NodeId> cut_off_among(std::span<const MemberStatus* const> members);

// Returns true if the log belongs to a replicated service, even while some members run the wrong
// program.  Each element of `members` has a `status`, which is empty if that member does not
// answer.  The result is true if any member's service has served a client or has a snapshot.
// Otherwise it depends on whether most of the answering members run a service, and the coordinator
// breaks a tie.
template <typename Members>
bool is_log_of_service(const Members& members) {
  bool has_service = false;
  int lead = 0;
  for (const auto& member : members) {
    if (!member.status) continue;
    const auto& service = member.status->service;
    if (service && (service->sessions > 0 || service->snapshot != Position{})) return true;
    const int weight = member.status->role == MemberRole::kCoordinator ? 3 : 2;
    lead += service ? weight : -weight;
    has_service = has_service || service;
  }
  return has_service && lead >= 0;
}

struct Health {
  // True if a quorum of members can vote.  A member that is cut off, or whose disk does not
  // respond, does not count.
  bool quorum_votes = false;
  bool has_coordinator = false;
  bool appends_refused = false;

  bool appends_work() const { return quorum_votes && has_coordinator && !appends_refused; }
};

// Computes the cluster's health.  `members` has one status, or one error, for every member.
Health health_of(std::span<const ClientResult<MemberStatus>> members);

}  // namespace holdfast::protocol_client
