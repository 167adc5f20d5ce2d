#include "protocol/client/tail.h"

#include "protocol/client/causes.h"
#include "protocol/client/health.h"
#include "protocol/client/readers.h"

namespace holdfast::protocol_client {

ClientResult<Address> TailSource::choose() {
  client_.begin_reading();
  if (at_ && client_.dialer().now() < check_at_) return *at_;
  if (fixed_) return check(*fixed_);
  if (at_ && check(Address(*at_)) && warning_.empty()) {
    // The client refreshes its member list, because all members that it knows may be replaced while
    // it reads.
    maybe(client_.members(*at_, timeout_).has_value());
    return *at_;
  }
  auto chosen = client_.visit_one_at_a_time([this] { return search(); });
  // The other connections are closed, so that readers do not use up the coordinator's connections.
  client_.keep_only(chosen.value_or(Address{}));
  return chosen ? check(*chosen) : chosen;
}

ClientResult<Address> TailSource::search() {
  const auto list = client_.members(timeout_);
  auto chosen = choose_reader(client_, timeout_);
  // If a cluster with another id now answers at the members' addresses, the call fails.  Otherwise
  // the reader would keep reading from a leftover non-voting machine of the old cluster.
  if (!chosen && !list && is_other_cluster(list.error())) return tl::unexpected(list.error());
  if (!chosen && is_other_cluster(chosen.error())) return chosen;
  // If no machine was found, the reader stays with its present one, which may be a non-voting
  // machine that still answers while no member does.
  if (!chosen && at_) chosen = *at_;
  return chosen;
}

ClientResult<Address> TailSource::check(const Address& at) {
  leave();
  const auto status = client_.status(at, timeout_);
  if (!status) return tl::unexpected(status.error());
  warning_ = status->out_of_touch
                 ? at.text() + " is " + out_of_touch_text(status->age.value_or(Duration()))
                 : "";
  check_at_ = client_.dialer().now() + client_.options().silence / 3;
  at_ = at;
  return at;
}

ClientResult<Entries> TailSource::read(Position from) {
  has_moved_ = false;
  const auto at = choose();
  if (!at) return tl::unexpected(at.error());
  const Instant asked = client_.dialer().now();
  auto page = client_.read_while_moving(
      *at, {.from = from, .to = {}}, timeout_, page_time_max_, Consistency::kStale);
  has_moved_ = client_.dialer().now() > asked + timeout_ * 3 / 2;
  if (page || page.error().kind == ErrorKind::kTruncated) return page;
  // kPastEnd means that the machine has not learned `from` yet, so the page is empty.  kNotReady
  // means that the machine is too stale for readers, so the reader chooses a machine again.
  if (page.error().kind == ErrorKind::kPastEnd) return Entries{};
  if (page.error().kind == ErrorKind::kNotReady) {
    check_at_ = {};
    const auto next = choose();
    if (next && !warning_.empty()) return Entries{};
    if (!next && is_other_cluster(next.error())) return tl::unexpected(next.error());
    return page;
  }
  if (page.error().kind == ErrorKind::kBroken) page.error().text.insert(0, at->text() + ": ");
  leave();
  return page;
}

}  // namespace holdfast::protocol_client
