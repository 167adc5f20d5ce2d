#include "properties/rules/responses.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "protocol/env/check.h"

namespace holdfast::properties {

void MoveOrder::check_call(JudgeSet& judges,
                           NodeId id,
                           NodeId moved,
                           const std::vector<NodeId>& members) {
  for (const NodeId other : members) {
    if (other == moved || recorded_by_[moved].contains(other)) continue;
    judges.object(kSettings,
                  id,
                  "this member calls a moved member while member " +
                      std::to_string(int{other.value}) + " may still work with its original");
  }
}

std::optional<Position> RoleChanges::first_forbidden(std::uint64_t version) const {
  for (const auto& [after, changed_by] : versions_)
    if (changed_by > version) return after;
  return std::nullopt;
}

void RoleChanges::check_entry(JudgeSet& judges,
                              NodeId id,
                              std::uint64_t version,
                              Position position) const {
  const auto after = versions_.upper_bound(position);
  if (after == versions_.begin() || std::prev(after)->second <= version) return;
  judges.object(kAccess,
                id,
                "this machine gives a client the entry at position " +
                    std::to_string(position.value) +
                    ", but lacks an earlier change of the roles or revocations");
}

void CutOffReports::check(JudgeSet& judges, NodeId id, const Answer& answer) {
  const ReplicaView& view = judges.facts().replica(id);
  HOLDFAST_REQUIRE(view.elected.has_value(), id);
  const Instant since = terms_.try_emplace({*view.elected, view.version}, answer.at).first->second;
  if (answer.at < since + answer.election_timeout * 2) return;
  for (const NodeId other : answer.cut_off) {
    if (std::ranges::count(answer.reported, other) != 0) continue;
    judges.object(kFresh,
                  id,
                  "this coordinator does not report that member " +
                      std::to_string(int{other.value}) + " is cut off");
  }
}

}  // namespace holdfast::properties
