#include "real/daemon/status_poller.h"

#include <utility>

#include "protocol/model/points.h"
#include "protocol/server/follow_members.h"

namespace holdfast::real {
namespace {

constexpr Duration kPeriod = Duration::seconds(1);

std::optional<Position> furthest(Surveyor& surveyor) {
  const auto found = surveyor.look();
  return found ? std::optional(found->survey.next) : std::nullopt;
}

}  // namespace

StatusPoller::StatusPoller(Member& member,
                           const Dispatcher& dispatcher,
                           Journal& journal,
                           Surveyor& surveyor,
                           HttpPages& pages)
    : member_(member),
      dispatcher_(dispatcher),
      pages_(pages),
      progress_(journal, [&surveyor] { return furthest(surveyor); }),
      contact_(journal),
      timer_(member.loop(), [this] { look(); }) {
  pages_.show(&recent_events_);
  timer_.set(member_.loop().now() + kPeriod / 4);
}

StatusPoller::~StatusPoller() {
  pages_.show(nullptr);
}

void StatusPoller::look() {
  const Instant now = member_.loop().now();
  timer_.set(now + kPeriod);
  const Node& node = member_.node();
  if (!node.is_ready()) return;
  contact_.note(node);

  RecentEvents::Moment moment{.status = dispatcher_.status(), .list = dispatcher_.members()};
  for (const auto& [id, link] : links_to_members(node, member_.machine().network()))
    if (link.up) moment.connected.insert(id);
  for (Feeds::Fed& fed : node.feeds().fed())
    moment.listeners.insert(std::move(fed.address));
  moment.listens = node.listener().listens();
  recent_events_.note(std::move(moment));

  const RecoveryReport& recovery = node.recovery();
  const bool recovers = recovery.wait == RecoveryReport::Wait::kRange;
  progress_.note({.now = now,
                  .begin = node.image().begin().position,
                  .next = node.image().first_needed(),
                  .fetches = member_.machine().tracer().reached(Point::kFetchLearns),
                  .recovers_to = recovers ? std::optional(recovery.end.next()) : std::nullopt,
                  .listens = node.listener().listens()});
}

}  // namespace holdfast::real
