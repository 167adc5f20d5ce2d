#include "protocol/client/service_snapshot.h"

#include <algorithm>

#include "protocol/env/check.h"

#include "protocol/client/survey.h"

namespace holdfast::protocol_client {

ClientResult<MemberStatus> write_service_snapshot(ClusterClient& client,
                                                  std::optional<NodeId> accepted,
                                                  Duration timeout,
                                                  std::optional<Position> discards_from) {
  // A member checks this often whether it is fit to coordinate.
  constexpr Duration kTimeToBecomeFit = Duration::milliseconds(250);
  Dialer& dialer = client.dialer();
  const Instant end = dialer.now() + timeout;
  const auto left = [&] { return std::max(end - dialer.now(), kTimeToBecomeFit); };
  const Address at =
      client.options().members[place_of(client.options(), accepted.value_or(NodeId{}))].address;
  const Survey found = survey(client, std::min(timeout, client.options().silence) / 3);
  if (found.next == Position{}) {
    return tl::unexpected(Failed{.kind = ErrorKind::kUnreachable,
                                 .text = "no member with a log answers; see `holdfast status`"});
  }
  const Position after = found.next.previous();
  if (!accepted) return client.administer({ServiceRequest::Purpose::kSnapshot, after}, left());
  // The request goes to the member before it is made coordinator.  A member whose service is
  // suspended counts as unfit, and without the request it would hand the role on at once.
  const ServiceRequest request{
      .purpose = ServiceRequest::Purpose::kAccept, .after = after, .discards_from = discards_from};
  while (true) {
    auto done = client.administer(at, request, std::min(left(), client.options().silence));
    if (done || !is_temporary_error(done.error().kind) || dialer.now() + kTimeToBecomeFit >= end)
      return done;
    dialer.sleep_until(dialer.now() + kTimeToBecomeFit);
    if (done.error().kind == ErrorKind::kNotCoordinator)
      maybe(client.hand_over(*accepted, std::min(left(), client.options().silence)).has_value());
  }
}

}  // namespace holdfast::protocol_client
