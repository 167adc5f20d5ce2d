#include "tools/holdfast-sim/run/points.h"

#include <algorithm>
#include <optional>
#include <span>
#include <tuple>

#include <fmt/format.h>

#include "protocol/model/points.h"

namespace holdfast::tools {

namespace {

bool is_default(const scenarios::Scenario& scenario) {
  return scenario.draw == scenarios::scenarios().front().draw;
}

bool contains(std::span<const Point> points, Point point) {
  return std::find(points.begin(), points.end(), point) != points.end();
}

bool of_another(Point point) {
  const auto all = scenarios::scenarios();
  return std::any_of(all.begin(), all.end(), [&](const scenarios::Scenario& each) {
    return contains(each.reaches, point);
  });
}

template <typename Wanted>
std::string missed(const Counts& points, Wanted wanted) {
  std::string text;
  for (std::size_t i = 0; i < holdfast::points().size(); ++i) {
    const PointInfo& point = holdfast::points()[i];
    if (number_of(points, point.name) != 0 || !wanted(static_cast<Point>(i))) continue;
    text += fmt::format("  {} ({})\n", point.text, point.name);
  }
  return text;
}

// For each property, this table lists the parts of the code that ensure it, the most relevant
// first.  Each part is named by the word with which the texts of its coverage points begin.
constexpr std::pair<std::string_view, std::string_view> kKeepers[] = {
    {"agreement", "fill acceptor elect coordinator learner recovery"},
    {"learned_is_chosen", "learner coordinator fill catch-up node"},
    {"voting", "fill acceptor elect recovery node"},
    {"lists", "members coordinator"},
    {"feeds", "listeners"},
    {"fresh", "listeners members"},
    {"durability", "coordinator replica fill recovery storage"},
    {"election_completeness", "elect fill catch-up recovery"},
    {"validity", "fill node storage"},
    {"exactly_once", "writer coordinator"},
    {"once_per_key", "writer elect"},
    {"real_time_order", "coordinator writer elect"},
    {"no_holes", "reader catch-up learner"},
    {"refusals", "reader"},
    {"truncation", "learner writer replica catch-up"},
    {"monotonic", "replica acceptor storage recovery start marks"},
    {"no_abort", "storage replica node"},
    {"history", "reader writer coordinator elect"},
    {"progress", "elect elector coordinator catch-up fill recovery"},
    {"steady", "elector coordinator"},
    {"bounded", "replica learner storage"},
    {"recovery_time", "elector coordinator"},
    {"truthful", "elector"},
    {"conflict", "learner"},
    {"times", "coordinator elect"},
    {"watermark", "replica storage"},
    {"whole_log", "catch-up reader learner"},
    {"settings", "members coordinator"},
    {"access", "writer reader"},
    {"reports", "reader coordinator members"},
    {"backups", "reader storage"},
    {"stored", "storage learner"},
    {"repaired", "storage"},
    {"traffic", "coordinator catch-up fill"},
    {"timely", "elector coordinator fill"},
    {"restored", "storage replica"},
    {"first_attempt", "reader catch-up"},
    {"migrated", "start members"},
    {"heirs", "start members reader"},
};

// Ranks how relevant a coverage point is to the failures; lower is more relevant.  Returns nullopt
// if the point is unrelated to all failures.
std::optional<std::size_t> distance_of(const PointInfo& point, const Summary& totals) {
  const std::string part = fmt::format(" {} ", point.text.substr(0, point.text.find(':')));
  std::optional<std::size_t> least;
  for (const auto& [what, count] : totals.classes) {
    for (const auto& [property, keepers] : kKeepers) {
      if (property != what.name.property) continue;
      const std::size_t at = fmt::format(" {} ", keepers).find(part);
      if (at == std::string::npos) continue;
      const auto before = static_cast<std::size_t>(std::ranges::count(keepers.substr(0, at), ' '));
      least = std::min(least.value_or(before), before);
    }
  }
  return least;
}

}  // namespace

std::vector<Unreached> unreached_points(const Summary& totals) {
  std::vector<Unreached> all;
  for (const PointInfo& point : holdfast::points()) {
    if (totals.seeds == 1 || number_of(totals.points, point.name, 1) != 0) continue;
    all.push_back({.point = &point, .related = distance_of(point, totals).has_value()});
  }
  std::ranges::stable_sort(all, {}, [&](const Unreached& each) {
    return std::tuple(
        !each.related, each.related && each.point->rare, distance_of(*each.point, totals));
  });
  return all;
}

std::vector<std::string> suspect_points(const Summary& totals) {
  std::vector<std::string> lines;
  for (const auto& [point, related] : unreached_points(totals))
    if (related && !point->rare) lines.push_back(fmt::format("{} ({})", point->text, point->name));
  return lines;
}

std::string missed_points(const Counts& points) {
  return missed(points, [](Point point) {
    return !holdfast::points()[static_cast<std::size_t>(point)].rare;
  });
}

std::string missed_points(const Counts& points, const scenarios::Scenario& scenario) {
  const Targets targets = points_to_reach(points, scenario);
  return missed(points, [&](Point point) { return targets.contains(point); });
}

Targets points_to_reach(const Counts& points, const scenarios::Scenario& scenario) {
  Targets targets;
  for (std::size_t i = 0; i < holdfast::points().size(); ++i) {
    const auto point = static_cast<Point>(i);
    const bool own = is_default(scenario) ? !of_another(point) : contains(scenario.reaches, point);
    if (own && number_of(points, holdfast::points()[i].name) == 0) targets.insert(point);
  }
  return targets;
}

std::uint64_t seeds_to_reach(const scenarios::Scenario& scenario) {
  return is_default(scenario) ? 100'000 : 10'000;
}

}  // namespace holdfast::tools
