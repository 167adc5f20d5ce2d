#include "protocol/client/health.h"

#include "protocol/link/units.h"
#include "protocol/model/quorum.h"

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

std::string why_unready(const MemberStatus& status, const Branch& branch) {
  // Without a vote it still serves readers.
  if (branch.depth > 0) return "";
  if (status.status != Status::kVoting) {
    return std::string(status_name(status.status)) + ": " + status.waits_for;
  }
  if (!status.coordinator) return "no coordinator is known";
  if (status.refuses_appends) return "appends are refused: " + trouble_of(*status.disk);
  return is_silent(status) ? trouble_of(*status.disk) : "";
}

Health health_of(std::span<const ClientResult<MemberStatus>> members) {
  Health health;
  std::size_t voting = 0;
  for (const ClientResult<MemberStatus>& status : members) {
    if (!status) continue;
    if (status->status == Status::kVoting && !is_silent(*status)) ++voting;
    health.has_coordinator |= status->role == MemberRole::kCoordinator;
    health.appends_refused |= status->refuses_appends;
  }
  health.quorum_votes = Quorum(members.size()).reached(voting);
  return health;
}

}  // namespace holdfast::protocol_client
