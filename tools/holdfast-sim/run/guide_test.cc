#include "tools/holdfast-sim/run/guide.h"

#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/env/hash.h"

#include "tools/holdfast-sim/run/fault_coverage.h"

namespace holdfast::tools {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

TEST(Targets, EveryPointLiesInAFileWithOthersOrIsNamedHere) {
  // Each of these coverage points is the only one in its source file, so the check below that a
  // point has neighbours skips them.
  const Targets alone{Point::kWriteResent,
                      Point::kFeedRefused,
                      Point::kListenerFed,
                      Point::kFetchCut,
                      Point::kListMigrated,
                      Point::kLostFromListener,
                      Point::kOlderVersionDeleted,
                      Point::kScrubbed,
                      Point::kQueryProbed,
                      Point::kQueryWithdrawn,
                      Point::kRequestsFull,
                      Point::kSearchFinds,
                      Point::kSnapshotDiffers,
                      Point::kVersionPassedOver,
                      Point::kWaitingFrameLost};
  for (std::size_t i = 0; i < points().size(); ++i) {
    const auto point = static_cast<Point>(i);
    EXPECT_EQ(find_target(points()[i].name), Targets{point});
    if (alone.contains(point)) continue;
    EXPECT_THAT(neighbours_of(point), Not(IsEmpty())) << points()[i].name;
  }
}

TEST(Targets, AFileGoesByManyNames) {
  const Targets recovery = points_of_file("protocol/recovery/recovery.cc");
  EXPECT_THAT(recovery, Contains(Point::kRecoveryDone));
  EXPECT_THAT(recovery, Not(Contains(Point::kFillNop)));
  for (const char* name :
       {"recovery.cc", "protocol/recovery/recovery.h", "third/party/protocol/recovery/recovery.cc"})
    EXPECT_EQ(find_target(name), recovery) << name;
  EXPECT_THAT(points_of_file("protocol/replica/acceptor.cc"), Contains(Point::kWriteOnLearned));
  for (const char* name :
       {"", "myprotocol/recovery.cc", "protocol/tests/recovery_test.cc", "README.md"})
    EXPECT_THAT(points_of_file(name), IsEmpty()) << name;
}

// Trains a scorer on 500 examples with 50 random features each, which `worth` scores.
template <typename Worth>
PlanScorer forecast_of(Worth worth) {
  std::vector<PlanFeatures> all(500);
  std::vector<PlanScorer::TrainingExample> lessons;
  for (std::uint64_t i = 0; i < all.size(); ++i) {
    for (std::uint64_t trait = 0; trait < 50; ++trait)
      all[i].push_back(static_cast<std::int64_t>(mix(i, trait) % 100));
    lessons.push_back({.traits = &all[i], .worth = worth(all[i])});
  }
  return PlanScorer(lessons);
}

TEST(PlanScorer, FindsTheTraitsThatMatterAndTheirDirection) {
  const PlanScorer forecast = forecast_of(
      [](const PlanFeatures& t) { return t[7] > 60 && t[9] < 50 ? PlanScorer::kWorthMax : t[0]; });
  const auto worth = [&](std::int64_t seventh, std::int64_t ninth) {
    PlanFeatures traits(50, 50);
    traits[7] = seventh;
    traits[9] = ninth;
    return forecast.worth(traits);
  };
  EXPECT_GT(worth(90, 10), worth(90, 90));
  EXPECT_GT(worth(90, 10), worth(10, 10));
  EXPECT_TRUE(forecast_of([](const PlanFeatures&) { return 1000; }).empty());
}

TEST(SteeringGoal, SteersItsShareAfterTheLearning) {
  const SteeringGoal fifth{.targets = {Point::kFillNop}, .learning = 200, .one_in = 5};
  EXPECT_EQ(fifth.steered(200), 0);
  EXPECT_EQ(fifth.steered(210), 10);
  EXPECT_EQ(fifth.steered(500), 100) << "also if a budget ends the campaign early";
  EXPECT_EQ(SteeringGoal().steered(500), 0);
}

// Trains a Guide, which picks promising seeds, on runs that reach the coverage point `reached` only
// with seven members.  Returns how many of the next 100 seeds that it picks have seven members.  Of
// all seeds, a tenth do.
int sevens_when_steered(const SteeringGoal& course, Point reached) {
  const Choice choice{
      .scenario = scenarios::find_scenario("wipes"), .sim_time = {}, .settings = {}};
  Guide guide(choice);
  guide.set(course);
  int sevens = 0;
  std::uint64_t last = 0;
  for (std::uint64_t run = 0; run < course.learning + 100; ++run) {
    if (run == course.learning) guide.begin_stretch();
    SeedRecord record;
    record.seed = guide.seed_of(run, 1);
    EXPECT_GT(record.seed, std::exchange(last, record.seed)) << "no seed comes twice";
    const bool seven = plan_of(choice, record.seed)->world.nodes == 7;
    record.figures.points[static_cast<std::size_t>(reached)] = seven ? 1 : 0;
    sevens += seven && run >= course.learning ? 1 : 0;
    guide.note(record);
  }
  return sevens;
}

TEST(Guide, ChoosesSeedsWhoseSettingsHaveLedThere) {
  const Point point = Point::kRecoveryDone;
  SteeringGoal course{.targets = {point}, .learning = 200};
  EXPECT_GT(sevens_when_steered(course, point), 60);
  EXPECT_GT(sevens_when_steered(course, neighbours_of(point).front()), 60) << "or near there";
  EXPECT_LT(sevens_when_steered(course, Point::kFillNop), 25);
  course.once = true;
  EXPECT_LT(sevens_when_steered(course, point), 25) << "it has been there";
}

TEST(FaultCoverage, ACrashCountsWhenItsMemberIsDown) {
  const scenarios::Scenario& duel = *scenarios::find_scenario("duel");
  const sim::Fault crash{.kind = sim::FaultKind::kCrashLost,
                         .at = {},
                         .duration = {},
                         .target = sim::Role::kRecovering};
  FaultCoverage worker;
  FaultCoverage all;
  for (const auto moment : {sim::FaultMoment::kSkippedForTarget, sim::FaultMoment::kBegan}) {
    worker.on_fault({Instant(), moment, crash, NodeId{2}});
    all.add(worker.take());
    EXPECT_THAT(all.missed(duel, sim::Profile::kDefault),
                HasSubstr("crashes aimed at recovering (never injected)"));
  }
  worker.on_fault({Instant(), sim::FaultMoment::kBegan, crash, NodeId{2}});
  worker.on_life({Instant(), sim::LifeMoment::kPowerLost, NodeId{2}, 1});
  all.add(worker.take());
  EXPECT_EQ(all.missed(duel, sim::Profile::kDefault), "");
  EXPECT_THAT(all.missed(*scenarios::find_scenario("swarm"), sim::Profile::kDefault),
              HasSubstr("crash_torn (never drawn)"));
}

}  // namespace
}  // namespace holdfast::tools
