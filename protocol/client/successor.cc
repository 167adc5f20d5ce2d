#include "protocol/client/successor.h"

#include <algorithm>
#include <tuple>

#include "protocol/client/health.h"

namespace holdfast::protocol_client {
namespace {

// A nearby member answers within this time even on a busy machine.
constexpr Duration kPatienceMin = Duration::milliseconds(500);

}  // namespace

std::optional<NodeId> choose_successor(ClusterClient& client,
                                       const std::vector<NodeId>& preference,
                                       std::optional<NodeId> leaving,
                                       Instant deadline) {
  // A distant member needs time for the connection, and then for its answer.
  const Duration patience = std::max(kPatienceMin, client.options().connect_deadline * 2);
  std::optional<NodeId> best;
  // The member with the smallest key wins.  The key's parts favour, in this order: a healthy disk,
  // a service that is ready, an early place in `preference`, and the highest learned position.
  std::tuple<bool, bool, std::ptrdiff_t, std::uint64_t> best_key;
  for (const ClientOptions::Member& member : client.options().members) {
    if (member.id == leaving) continue;
    const Instant now = client.dialer().now();
    const Duration left = std::min(deadline, now + patience * 2) - now;
    const auto status = client.status(member.id, left / 2);
    if (!status || status->status != Status::kVoting || status->role == MemberRole::kCoordinator) {
      continue;
    }
    const std::uint64_t learned = status->learned ? status->learned->next().value : 0;
    const bool unfit = status->disk && !trouble_of(*status->disk).empty();
    const std::tuple key{unfit,
                         !status->service || !status->service->is_ready,
                         std::ranges::find(preference, member.id) - preference.begin(),
                         Position::max().value - learned};
    if (best && key >= best_key) continue;
    best = member.id;
    best_key = key;
  }
  return best;
}

}  // namespace holdfast::protocol_client
