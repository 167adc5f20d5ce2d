#include "tools/holdfast-sim/run/points.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/model/points.h"

#include "properties/catalog.h"

namespace holdfast::tools {
namespace {

using scenarios::find_scenario;
using testing::HasSubstr;
using testing::IsEmpty;

Counts all_but(Point point) {
  Counts counts;
  for (std::size_t i = 0; i < points().size(); ++i)
    counts.emplace_back(points()[i].name, static_cast<Point>(i) == point ? 0 : 1);
  return counts;
}

TEST(SimPoints, ACommonOneIsMissedAtOnce) {
  EXPECT_THAT(missed_points(all_but(Point::kFrameCorrupt)), HasSubstr("(kFrameCorrupt)"));
  EXPECT_THAT(missed_points(all_but(Point::kFrameForeign)), IsEmpty()) << "is rare";
}

TEST(SimPoints, ASoakOfTheSwarmMissesRareOnesToo) {
  const scenarios::Scenario& swarm = *find_scenario("swarm");
  EXPECT_THAT(missed_points(all_but(Point::kFrameCorrupt), swarm), HasSubstr("(kFrameCorrupt)"));
  EXPECT_THAT(missed_points(all_but(Point::kFrameForeign), swarm), HasSubstr("(kFrameForeign)"));
  EXPECT_THAT(missed_points(all_but(Point::kOutnumbered), swarm), IsEmpty()) << "is of wipes";
}

TEST(SimPoints, ASoakOfAnotherScenarioMissesItsOwn) {
  const scenarios::Scenario& wipes = *find_scenario("wipes");
  EXPECT_THAT(missed_points(all_but(Point::kOutnumbered), wipes), HasSubstr("(kOutnumbered)"));
  EXPECT_THAT(missed_points(all_but(Point::kFrameForeign), wipes), IsEmpty());
  EXPECT_THAT(missed_points(Counts{}, *find_scenario("duel")), IsEmpty());
}

Summary failed_without(std::string property, std::initializer_list<Point> unreached) {
  Summary totals{.seeds = 50, .points = all_but(Point::kCount)};
  for (const Point point : unreached)
    totals.points[static_cast<std::size_t>(point)].second = 0;
  totals.classes[{.name = {.property = std::move(property)}}] = {.exit_code = 12, .seeds = 1};
  return totals;
}

TEST(SimPoints, ThoseNearTheFailureComeFirst) {
  const auto order = [](const std::string& property) {
    std::string names;
    for (const auto& [point, related] :
         unreached_points(failed_without(property,
                                         {Point::kFillAdopts,
                                          Point::kPromiseRaisedByWrite,
                                          Point::kReplyHeld,
                                          Point::kDiskBehind})))
      names += std::string(point->name) + (related ? "! " : " ");
    return names;
  };
  EXPECT_EQ(order("monotonic"), "kReplyHeld! kPromiseRaisedByWrite! kDiskBehind! kFillAdopts ");
  EXPECT_EQ(order("voting"), "kFillAdopts! kPromiseRaisedByWrite! kReplyHeld kDiskBehind ");
  EXPECT_EQ(order("of a user"), "kFillAdopts kPromiseRaisedByWrite kReplyHeld kDiskBehind ");
}

TEST(SimPoints, EveryPropertyHasPointsNearIt) {
  for (const properties::CatalogEntry& entry : properties::catalog()) {
    Summary totals = failed_without(std::string(entry.info->name), {});
    for (auto& [name, count] : totals.points)
      count = 0;
    EXPECT_TRUE(unreached_points(totals).front().related) << entry.info->name;
  }
}

TEST(SimPoints, EachIsWantedOfExactlyOneSoak) {
  for (std::size_t i = 0; i < points().size(); ++i) {
    int wanted = 0;
    for (const scenarios::Scenario& scenario : scenarios::scenarios())
      wanted += missed_points(all_but(static_cast<Point>(i)), scenario).empty() ? 0 : 1;
    EXPECT_EQ(wanted, 1) << points()[i].name;
  }
}

}  // namespace
}  // namespace holdfast::tools
