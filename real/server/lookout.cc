#include "real/server/lookout.h"

#include <utility>

#include "protocol/model/points.h"

namespace holdfast::real {
namespace {

constexpr Duration kPeriod = Duration::seconds(1);

std::optional<Position> furthest(Surveyor& surveyor) {
  const auto found = surveyor.look();
  return found ? std::optional(found->survey.next) : std::nullopt;
}

}  // namespace

Lookout::Lookout(
    Member& member, const Desk& desk, Journal& journal, Surveyor& surveyor, HttpPages& pages)
    : member_(member),
      desk_(desk),
      pages_(pages),
      progress_(journal, [&surveyor] { return furthest(surveyor); }),
      timer_(member.loop(), [this] { look(); }) {
  pages_.show(&chronicle_);
  timer_.set(member_.loop().now() + kPeriod / 4);
}

Lookout::~Lookout() {
  pages_.show(nullptr);
}

void Lookout::look() {
  const Instant now = member_.loop().now();
  timer_.set(now + kPeriod);
  const Node& node = member_.node();
  if (!node.is_ready()) return;

  Chronicle::Moment moment{.status = desk_.status(), .list = desk_.members()};
  for (const auto& [id, link] : member_.machine().network().links())
    if (link.up) moment.connected.insert(id);
  for (Feeds::Fed& fed : node.feeds().fed())
    moment.listeners.insert(std::move(fed.address));
  chronicle_.note(std::move(moment));

  const RecoveryReport& recovery = node.recovery();
  const bool recovers = recovery.wait == RecoveryReport::Wait::kRange;
  progress_.note({.now = now,
                  .begin = node.image().begin().position,
                  .next = node.image().first_missing(Position{}),
                  .fetches = member_.machine().tracer().reached(Point::kFetchLearns),
                  .recovers_to = recovers ? std::optional(recovery.end.next()) : std::nullopt,
                  .listens = node.listener().listens()});
}

}  // namespace holdfast::real
