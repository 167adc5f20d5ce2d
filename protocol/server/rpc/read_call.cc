#include "protocol/server/rpc/read_call.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "protocol/env/check.h"

#include "protocol/client/causes.h"

namespace holdfast::protocol_server {
namespace {

// One wait for an entry lasts at most this long, because the member is not told when a client
// leaves.
constexpr Duration kWait = Duration::seconds(10);
// The call pauses for this long before it repeats a read that an overloaded member has refused.
constexpr Duration kPause = Duration::milliseconds(20);

}  // namespace

RpcReadCall::RpcReadCall(RpcEndpoint& endpoint,
                         std::shared_ptr<const Peer> peer,
                         RpcReading reading)
    : RpcCall(endpoint, std::move(peer)),
      reading_(std::move(reading)),
      again_(endpoint.loop(), [this] { read_on(); }) {}

void RpcReadCall::begin() {
  if (reading_.wrong) return fail(*reading_.wrong);
  reading_.await ? await_first() : catch_up_first();
}

void RpcReadCall::await_first() {
  const Duration left = timeout();
  const bool again = left > kWait;
  ask(ReadRequest{reading_.await, reading_.await, reading_.await},
      std::min(left, kWait),
      [this, again](const Response& response) {
        const auto* failed = std::get_if<Failed>(&response.body);
        // It is no error if the awaited position is truncated; the read fails later if its own
        // range is truncated too.  It is an error if a restore has lost the position (`gap`),
        // because no read will ever include that entry.
        if (failed == nullptr || (failed->kind == ErrorKind::kTruncated && !failed->gap))
          return catch_up_first();
        if (again && failed->kind == ErrorKind::kNotCaughtUp) return await_first();
        fail(*failed);
      });
}

void RpcReadCall::catch_up_first() {
  // A tail that starts at a given time catches up first.  A lagging machine may have only entries
  // whose timestamps are unsure.  It would start the tail with these, although a later entry that
  // it still lacks proves that they are too old.
  const bool is_tail_since = reading_.follow && reading_.since_ms;
  if (!reading_.linearizable && !is_tail_since) return choose_range();
  ask(CatchupRequest{}, [this](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    choose_range();
  });
}

// Finds the first position for `since_ms`.  The status, which gives the end of the range to read,
// is fetched before this search, so that the search covers that whole range.
void RpcReadCall::find_first(const MemberStatus& status) {
  if (!reading_.since_ms || reading_.from) return take_range(status);
  ask(FindRequest{*reading_.since_ms}, [this, status](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    reading_.from = std::get<Found>(response.body).position;
    check_gap(status);
  });
}

// Checks whether entries since `since_ms` may have been truncated.  This needs a fresh status,
// because the log may have been truncated between the first status and the search.
void RpcReadCall::check_gap(const MemberStatus& status) {
  ask(StatusRequest{}, [this, status](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    const auto gap =
        gap_since(*reading_.since_ms, *reading_.from, std::get<MemberStatus>(response.body));
    if (gap && !reading_.accepts_gap) return fail(*gap);
    if (reading_.to && *reading_.to < *reading_.from) return end({});
    take_range(status);
  });
}

void RpcReadCall::choose_range() {
  ask(StatusRequest{}, [this](const Response& response) {
    if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
    find_first(std::get<MemberStatus>(response.body));
  });
}

void RpcReadCall::take_range(const MemberStatus& status) {
  const Position after = status.learned ? status.learned->next() : status.begin;
  next_ = reading_.from.value_or(reading_.follow ? after : status.begin);
  if (reading_.to) {
    last_ = *reading_.to;
  } else if (status.gaps.count(next_, after) > 0) {
    last_ = after.previous();
  } else if (reading_.follow || status.gaps.around_start(next_)) {
    // Either no new entry exists yet, and the call waits for the next position, or a restore has
    // lost the position, and the read that follows reports that error.
    last_ = status.gaps.skip(next_);
  } else {
    return end({});
  }
  read_on();
}

void RpcReadCall::read_on() {
  if (ended()) return;
  // A call that waits for entries must not hold the memory that other readers need.
  HOLDFAST_CHECK(!charge_, next_);
  const auto await = reading_.follow ? std::optional(next_) : std::nullopt;
  ask(ReadRequest{next_, last_, await},
      reading_.follow ? std::min(timeout(), kWait) : timeout(),
      [this, to = last_](const Response& response) { take_page(response, to); });
}

void RpcReadCall::take_page(const Response& response, Position to) {
  if (const auto* failed = std::get_if<Failed>(&response.body)) {
    if (failed->kind == ErrorKind::kOverloaded) {
      again_.set(endpoint().loop().now() + kPause);
    } else if (reading_.follow && failed->kind == ErrorKind::kNotCaughtUp) {
      // No entry arrived within the timeout, so the call waits again.
      read_on();
    } else {
      fail(*failed);
    }
    return;
  }
  Entries page = std::get<Entries>(response.body);
  auto charge = endpoint().page_budget().take(connection(), page);
  if (!charge) return wait_for_memory(page);
  charge_ = std::move(*charge);
  next_ = page.next.value_or(to.next());
  if (reading_.since_ms && !page.entries.empty() && !skip_to_time(page)) return written();
  // Once an entry is sent, skipping a later one would leave a hole in the stream.
  HOLDFAST_CHECK(page.entries.empty() || !reading_.since_ms, next_);
  page.next = next_;
  write(page);
}

// `since_ms` only decides where the stream begins.  If that time lies in the future, newly appended
// entries can still be older, and are skipped.  Once an entry has been sent, no later one is
// skipped, because that would leave a hole in the stream.
bool RpcReadCall::skip_to_time(Entries& page) {
  const auto is_older = [this](const ReadEntry& entry) {
    return entry.time_ms != 0 && !entry.is_time_unsure && entry.time_ms < *reading_.since_ms;
  };
  const auto last_older = std::find_if(page.entries.rbegin(), page.entries.rend(), is_older);
  page.entries.erase(page.entries.begin(), last_older.base());
  if (page.entries.empty()) return false;
  reading_.since_ms.reset();
  return true;
}

// The wait needs no deadline, because the transport cancels the call at the client's deadline.
void RpcReadCall::wait_for_memory(const Entries& page) {
  const auto resume = [this, weak = weak_from_this()] {
    if (const auto alive = weak.lock()) read_on();
  };
  endpoint().page_budget().wait(page, {connection(), weak_from_this(), resume});
}

void RpcReadCall::written() {
  charge_.reset();
  if (next_ <= last_) return read_on();
  if (!reading_.follow) return end({});
  reading_.from = next_;
  choose_range();
}

}  // namespace holdfast::protocol_server
