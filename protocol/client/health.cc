#include "protocol/client/health.h"

#include <algorithm>

#include "protocol/model/quorum.h"
#include "protocol/text/units.h"

namespace holdfast::protocol_client {
namespace {

bool is_silent(const MemberStatus& status) {
  return status.disk && status.disk->silent != Duration();
}

}  // namespace

std::string trouble_of(const DiskStatus& disk) {
  if (disk.silent != Duration()) {
    return "its disk has not answered for " + std::to_string(disk.silent.ns() / 1'000'000'000) +
           " s";
  }
  if (!disk.wanted_bytes) return "";
  return "its disk is nearly full: " + size_text(disk.free_bytes) + " free, " +
         size_text(*disk.wanted_bytes) + " needed";
}

std::string_view shown_status(const MemberStatus& status) {
  if (status.status == Status::kEmpty && status.is_repairing) return kRepairingName;
  return status_name(status.status);
}

bool has_lost_vote(const MemberStatus& status) {
  return status.status == Status::kEmpty && status.is_repairing && !status.repair_percent;
}

bool passes_over_lost(const MemberStatus& status) {
  return status.lost > 0 && status.status == Status::kVoting && !status.service &&
         !status.waits_for.empty();
}

std::string out_of_touch_text(Duration age) {
  return "out of touch: it has not been up to date with a coordinator for " +
         std::to_string(age.ns() / 1'000'000'000) + " s";
}

// A member is cut off only if no coordinator hears it.  For a moment there may be two coordinators,
// of which the older one does not know that it was replaced.
std::vector<NodeId> cut_off_among(std::span<const MemberStatus* const> members) {
  std::vector<NodeId> cut_off;
  for (const MemberStatus* const member : members) {
    bool is_missed = false;
    bool is_heard = false;
    for (const MemberStatus* const other : members) {
      if (other->role != MemberRole::kCoordinator) continue;
      (std::ranges::count(other->unheard, member->member) != 0 ? is_missed : is_heard) = true;
    }
    if (member->status == Status::kVoting && is_missed && !is_heard)
      cut_off.push_back(member->member);
  }
  return cut_off;
}

std::string why_unready(const MemberStatus& status, const Branch& branch) {
  if (status.repair_percent) return std::string(kRepairingName) + ": " + status.waits_for;
  if (status.lost > 0 && !passes_over_lost(status)) {
    return "damage has destroyed " + std::to_string(status.lost) + " positions" +
           (status.waits_for.empty() ? ", which it fetches" : "; " + status.waits_for);
  }
  std::string staleness = status.out_of_touch ? out_of_touch_text(branch.age) : "";
  if (staleness.empty() && status.service && !status.service->is_ready)
    staleness = status.service->is_suspended
                    ? "its service is suspended; see `holdfast status`"
                    : "its service is restoring a snapshot, applying the log, or stuck in a call";
  // A depth above 0 means a listener, which has no vote and copies the log from another machine.
  // It only serves readers, so it is ready unless it is stale.
  if (branch.depth > 0) return staleness.empty() ? status.refuses_clients : staleness;
  // A listener has the status EMPTY whatever it has learned, so that word would mislead.
  if (status.status == Status::kEmpty && branch.is_listener) return status.waits_for;
  if (status.status != Status::kVoting) {
    return std::string(shown_status(status)) + ": " + status.waits_for;
  }
  if (!status.refuses_clients.empty()) return status.refuses_clients;
  if (!status.coordinator) return "no coordinator is known";
  if (status.refuses_appends) return "appends are refused: " + trouble_of(*status.disk);
  return is_silent(status) ? trouble_of(*status.disk) : staleness;
}

Health health_of(std::span<const ClientResult<MemberStatus>> members) {
  Health health;
  std::size_t voting = 0;
  std::vector<const MemberStatus*> answers;
  for (const ClientResult<MemberStatus>& status : members)
    if (status) answers.push_back(&*status);
  const std::vector<NodeId> cut_off = cut_off_among(answers);
  for (const MemberStatus* const status : answers) {
    const bool answers_coordinator = std::ranges::count(cut_off, status->member) == 0;
    if (status->status == Status::kVoting && !is_silent(*status) && answers_coordinator) ++voting;
    health.has_coordinator |= status->role == MemberRole::kCoordinator;
    health.appends_refused |= status->refuses_appends;
    if (status->role == MemberRole::kCoordinator && !status->refuses_clients.empty())
      health.appends_refused = true;
  }
  health.quorum_votes = Quorum(members.size()).reached(voting);
  return health;
}

}  // namespace holdfast::protocol_client
