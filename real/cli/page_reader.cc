#include "real/cli/page_reader.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

// A part is the range that one request asks for.  It has about half the size of a full page, so
// that the two parts in flight take no more of the serving machine's memory than one page.
constexpr std::uint64_t kPartBytes = 500 << 10;
// A machine puts at most this many positions into a page.
constexpr std::uint64_t kPartPositionsMax = 4096;

// Estimates how many positions make up kPartBytes, from the sizes of the entries in `page`.
std::uint64_t part_positions_after(const real::Entries& page) {
  std::uint64_t bytes = 0;
  for (const real::ReadEntry& entry : page.entries)
    bytes += entry.bytes->size();
  if (bytes == 0) return kPartPositionsMax;
  return std::clamp<std::uint64_t>(kPartBytes * page.entries.size() / bytes, 1, kPartPositionsMax);
}

}  // namespace

PageReader::PageReader(
    real::Client& client, real::Address at, Range range, Duration timeout, Duration page_time_max)
    : first_(client),
      second_(client.options()),
      at_(std::move(at)),
      to_(range.to),
      timeout_(timeout),
      page_time_max_(page_time_max),
      splits_(range.to && range.learned && *range.to <= *range.learned) {}

PageReader::Part PageReader::ask(real::Client& client, const real::ReadRequest& range) {
  client.read_ahead(at_, range, timeout_);
  return {&client, range};
}

bool PageReader::ask_after(const real::Entries& page) {
  if (!page.next || (to_ && *page.next > *to_)) return false;
  if (!splits_ || !to_) {
    asked_.push_back(ask(first_, {.from = page.next, .to = to_}));
    return true;
  }
  const auto idle = [this]() -> real::Client& {
    return !asked_.empty() && asked_.back().client == &second_ ? first_ : second_;
  };
  // If the last part did not fit into one page, its rest is requested now.  That request goes to
  // the front of the queue, because it precedes any part that has been requested already.
  if (const auto later = asked_.empty() ? page.next : asked_.front().range.from; page.next < later)
    asked_.push_front(ask(idle(), {.from = page.next, .to = later->previous()}));
  const std::uint64_t positions = part_positions_after(page);
  while (asked_.size() < parts_max_) {
    const Position from = asked_.empty() ? *page.next : asked_.back().range.to->next();
    if (from > *to_) break;
    asked_.push_back(ask(idle(), {.from = from, .to = std::min(*to_, from + (positions - 1))}));
  }
  return true;
}

real::ClientResult<real::Entries> PageReader::next() {
  HOLDFAST_REQUIRE(!asked_.empty());
  const auto [client, range] = asked_.front();
  asked_.pop_front();
  const Instant deadline = real::monotonic_now() + page_time_max_;
  auto page =
      client->read_while_moving(at_, range, timeout_, page_time_max_, real::Consistency::kStale);
  if (page) {
    parts_max_ = 2;
    if (!page->next && range.to < to_) page->next = range.to->next();
    return page;
  }
  const Instant now = real::monotonic_now();
  const bool ends_in_gap = page.error().kind == real::ErrorKind::kBadRange || page.error().gap;
  if ((client == &first_ && !ends_in_gap) || now >= deadline) return page;
  // The failure could come from the splitting itself: the machine may have refused the second
  // connection, or the part may end among the positions that a restore has skipped.  So the first
  // connection goes on alone, without parts.
  splits_ = false;
  asked_.clear();
  return first_.read_while_moving(at_,
                                  {.from = range.from, .to = to_},
                                  std::min(timeout_, deadline - now),
                                  deadline - now,
                                  real::Consistency::kStale);
}

}  // namespace holdfast::tools
