// The calls of ClusterClient with which a consumer follows a service (docs/program/feed.md).

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/client/answer_of.h"
#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

// Sends one request to `at`.  The wait is kept short even if the deadline is far away, because a
// dead machine is as silent as one that has no events.
ClientResult<Response> ClusterClient::changes_once(const Address& at,
                                                   Position from,
                                                   Instant deadline) {
  const Duration silence = options().silence;
  begin_reading();
  const auto open = channel(at, std::min(deadline, dialer_->now() + silence));
  if (!open) return tl::unexpected(open.error());
  const Duration wait =
      std::clamp(deadline - dialer_->now(), Duration::milliseconds(1), silence * 2);
  return ask(at, {.body = ChangesRequest{from}}, wait, silence, {silence, Instant::never()});
}

ClientResult<EventPage> ClusterClient::changes(Position from, Duration patience) {
  const Instant deadline = dialer_->now() + patience;
  while (true) {
    auto page = wait_for_changes(from, deadline);
    if (!page || !page->events.empty() || dialer_->now() + kWatchMin > deadline) return page;
  }
}

ClientResult<EventPage> ClusterClient::changes(const Address& at,
                                               Position from,
                                               Duration patience) {
  const Instant deadline = dialer_->now() + patience;
  while (true) {
    auto page = answer_of<EventPage>(changes_once(at, from, deadline));
    if (!page || !page->events.empty() || dialer_->now() + kWatchMin > deadline) return page;
  }
}

// Adds the remaining pages to `first`.  Only the machine that has made the dump has them.
ClientResult<EventPage> ClusterClient::complete_dump(const Address& at,
                                                     EventPage first,
                                                     Duration patience) {
  while (first.rest) {
    auto page = answer_of<EventPage>(ask(at, {.body = *first.rest}, patience));
    if (!page) return page;
    std::ranges::move(page->events, std::back_inserter(first.events));
    first.rest = page->rest;
  }
  return first;
}

ClientResult<EventPage> ClusterClient::dump(Duration patience) {
  const Instant deadline = dialer_->now() + patience;
  while (true) {
    auto first = first_page_of_dump(deadline - dialer_->now());
    if (!first) return first;
    const Address at = route_.target().address;
    auto whole = complete_dump(at, std::move(*first), patience);
    if (whole || dialer_->now() + kWatchMin > deadline) return whole;
    const ErrorKind kind = whole.error().kind;
    if (kind != ErrorKind::kBroken && !is_temporary_error(kind)) return whole;
    dialer_->sleep_until(dialer_->now() + kWatchMin / 2);
  }
}

ClientResult<EventPage> ClusterClient::dump(const Address& at, Duration patience) {
  auto first = answer_of<EventPage>(ask(at, {.body = DumpRequest{}}, patience));
  return first ? complete_dump(at, std::move(*first), patience) : first;
}

}  // namespace holdfast::protocol_client
