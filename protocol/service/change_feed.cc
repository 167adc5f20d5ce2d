#include "protocol/service/change_feed.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_service {
namespace {

tl::unexpected<Failed> lost_feed(Position position,
                                 const std::string& why,
                                 std::optional<Interval> gap = std::nullopt) {
  return tl::unexpected(Failed{.kind = ErrorKind::kTruncated,
                               .text = why + "; start again with a dump of the state",
                               .position = position,
                               .gap = gap});
}

}  // namespace

ChangeFeed::ChangeFeed(const ServiceSetup& setup)
    : setup_(setup),
      bytes_(Limit::kFeedBytes, setup.settings.options.feed_bytes),
      held_bytes_max_(std::max(
          bytes_.limit(), lowered(Limit::kHeldFeedBytes, setup.settings.options.held_feed_bytes))) {
}

void ChangeFeed::add(Position position, EmittedEvents events) {
  HOLDFAST_REQUIRE(position >= end_, position, end_);
  end_ = position.next();
  if (events != nullptr) {
    bytes_.add(size_of_events(*events, kKeptEventOverhead));
    kept_.commands.push_back({position, std::move(events)});
  }
  drop_excess();
}

void ChangeFeed::drop_excess() {
  if (bytes_.used() <= bytes_.limit()) return;
  const MemberListPtr& list = setup_.host.node().members().list();
  const Retention::Hold* const hold = list ? list->retention.lowest_hold() : nullptr;
  for (; bytes_.used() > bytes_.limit(); kept_.commands.pop_front()) {
    HOLDFAST_CHECK(!kept_.commands.empty(), bytes_.used());
    const KeptEvents::OfCommand& oldest = kept_.commands.front();
    const bool is_held = hold != nullptr && hold->from <= oldest.position;
    if (is_held && bytes_.used() <= held_bytes_max_) return setup_.reach(Point::kEventsHeld);
    kept_.begin = oldest.position.next();
    bytes_.remove(size_of_events(*oldest.events, kKeptEventOverhead));
  }
}

void ChangeFeed::restore(KeptEvents kept, Position last_command) {
  kept_ = std::move(kept);
  end_ = last_command == Position{} ? Position{} : last_command.next();
  bytes_.clear();
  bytes_.add(counted_bytes());
  drop_excess();
}

tl::expected<EventPage, Failed> ChangeFeed::read(Position from) const {
  if (const auto gap = setup_.reader().gaps().around_start(from)) {
    setup_.reach(Point::kConsumerLost);
    return lost_feed(from, lost_position_text(from.previous(), *gap), gap);
  }
  if (from < kept_.begin) {
    setup_.reach(Point::kConsumerBehind);
    return lost_feed(from,
                     "the consumer is at position " + std::to_string(from.value) +
                         ", but the feed has dropped the events before position " +
                         std::to_string(kept_.begin.value));
  }
  EventPage page{.next = std::max(from, end_)};
  std::uint64_t bytes = 0;
  const auto& all = kept_.commands;
  for (auto at = std::ranges::lower_bound(all, from, {}, &KeptEvents::OfCommand::position);
       at != all.end();
       ++at) {
    bytes += size_of_events(*at->events, kSentEventOverhead);
    if (!page.events.empty() && bytes > setup_.event_page_bytes()) {
      // The consumer's position always follows a command that it has seen.  Only then can a later
      // restore tell whether the consumer has seen a lost one.
      page.next = page.events.back().position.next();
      break;
    }
    if (bytes > setup_.entry_bytes_max()) {
      return lost_feed(at->position,
                       "the events of the command at position " +
                           std::to_string(at->position.value) + " exceed entry_bytes_max");
    }
    for (const std::string& event : *at->events)
      page.events.push_back({at->position, event});
  }
  return page;
}

std::uint64_t ChangeFeed::counted_bytes() const {
  std::uint64_t bytes = 0;
  for (const KeptEvents::OfCommand& command : kept_.commands)
    bytes += size_of_events(*command.events, kKeptEventOverhead);
  return bytes;
}

void ChangeFeed::check_state() const {
  HOLDFAST_CHECK(bytes_.used() == counted_bytes(), bytes_.used());
  HOLDFAST_CHECK(bytes_.used() <= held_bytes_max_, bytes_.used(), held_bytes_max_);
  Position floor = kept_.begin;
  for (const KeptEvents::OfCommand& command : kept_.commands) {
    HOLDFAST_CHECK(command.position >= floor && !command.events->empty(), command.position, floor);
    floor = command.position.next();
  }
  HOLDFAST_CHECK(floor <= end_, floor, end_);
}

}  // namespace holdfast::protocol_service
