#include "tools/holdfast-sim/base/play.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::tools {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr std::uint64_t kSeeds = 60;

Choice duel() {
  Choice choice;
  choice.scenario = scenarios::find_scenario("duel");
  choice.sim_time = Duration::milliseconds(300);
  return choice;
}

// Some seeds are run twice to check determinism.  Returns the record of the first seed whose second
// run took place in this process rather than in a new one.
SeedRecord first_repeated(Player& player) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SeedRecord record = player.play(seed, {});
    if (record.figures.repeated == 1 && record.figures.repeated_afresh == 0) return record;
  }
  ADD_FAILURE() << "none of " << kSeeds << " seeds is played twice";
  return {};
}

TEST(Player, PlaysSomeSeedsTwice) {
  Player player(duel(), Repeats::kSome);
  const SeedRecord record = first_repeated(player);
  EXPECT_EQ(record.divergence, "");
  EXPECT_EQ(record.exit_code(), kExitPassed);
  Player once(duel(), Repeats::kNone);
  const SeedRecord same = once.play(record.seed, {});
  EXPECT_EQ(same.figures.repeated, 0u);
  EXPECT_EQ(same.figures.fingerprint, record.figures.fingerprint);
}

TEST(Player, NamesTheFirstEventInWhichTwoRunsDiffer) {
  int runs = 0;
  const auto unsteady =
      [&](const scenarios::RunPlan& plan, StackPool& stacks, const scenarios::RunHooks& hooks) {
        scenarios::RunPlan other = plan;
        // Every second run gets another delay, as if the code had read the machine's real clock.
        if (++runs % 2 == 0) other.world.network.delay_base = Duration::microseconds(777);
        return scenarios::run(other, stacks, hooks);
      };
  Player player(duel(), Repeats::kSome, unsteady);
  SeedRecord record;
  for (std::uint64_t seed = 1; record.divergence.empty() && seed <= kSeeds; ++seed) {
    runs = 0;
    record = player.play(seed, {});
  }
  EXPECT_EQ(record.exit_code(), kExitNotDeterministic);
  EXPECT_THAT(record.divergence, StartsWith("a second run in the same process has fingerprint"));
  EXPECT_THAT(record.divergence, HasSubstr("#"));
  EXPECT_THAT(record.divergence, HasSubstr("delivery"));
}

TEST(Player, RefusesSettingsThatMakeNoRun) {
  Choice choice = duel();
  choice.settings = {{"nodes", "999"}};
  Player player(choice, Repeats::kSome);
  EXPECT_THAT(player.play(1, {}).invalid, HasSubstr("--set nodes=999"));
}

TEST(Choice, DrawsAgainWhatWasDrawnFromSettings) {
  Choice choice;
  choice.scenario = scenarios::find_scenario("swarm");
  const auto plain = plan_of(choice, 3);
  choice.sim_time = Duration::milliseconds(50);
  const auto short_one = plan_of(choice, 3);
  ASSERT_TRUE(plain && short_one);
  EXPECT_EQ(short_one->world.length, Duration::milliseconds(50));
  EXPECT_NE(short_one->operations, plain->operations);
  for (const scenarios::Operation& operation : short_one->operations)
    EXPECT_LT(operation.at, Duration::milliseconds(50));
  // A scenario with scripted operations keeps them, whatever --sim-time says.
  choice.scenario = scenarios::find_scenario("duel");
  const auto story = plan_of(choice, 3);
  choice.sim_time.reset();
  ASSERT_TRUE(story && plan_of(choice, 3));
  EXPECT_EQ(story->operations, plan_of(choice, 3)->operations);
}

TEST(Choice, ASettingChangesNothingElseInTheSwarm) {
  const Choice plain{.scenario = scenarios::find_scenario("swarm")};
  Choice choice = plain;
  choice.settings = {{"log.erase_records_max", "7"}};
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    scenarios::RunPlan expected = plan_of(plain, seed).value();
    if (expected.cluster.clients.is_production != 0 || expected.cluster.clients.restores != 0) {
      // Runs on slow links and runs of restores are judged only with their own settings.
      const scenarios::ClusterOptions other = plan_of(choice, seed).value().cluster;
      EXPECT_EQ(other.clients.is_production, 0) << seed;
      EXPECT_EQ(other.clients.restores, 0) << seed;
      EXPECT_EQ(other.erase_records_max, 7u) << seed;
      continue;
    }
    expected.cluster.erase_records_max = 7;
    EXPECT_TRUE(plan_of(choice, seed).value() == expected) << seed;
  }
}

TEST(Choice, TheSwarmKeepsItsFeaturesWithAnotherSizeOrLength) {
  Choice sized{.scenario = scenarios::find_scenario("swarm")};
  Choice timed = sized;
  sized.settings = {{"nodes", "5"}};
  timed.sim_time = Duration::seconds(1);
  for (const Choice& choice : {sized, timed}) {
    std::set<std::string> features;
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
      const scenarios::RunPlan plan = plan_of(choice, seed).value();
      const scenarios::ClusterOptions& cluster = plan.cluster;
      if (cluster.clients.on != 0) features.insert("clients");
      if (cluster.clients.on != 0) continue;
      if (cluster.first_format != kNewestFormat) features.insert("old");
      if (cluster.free_bytes != 0) features.insert("freeing");
      if (cluster.steady_load != Duration()) features.insert("load");
      for (const scenarios::Operation& operation : plan.operations)
        if (operation.kind == scenarios::OperationKind::kRescue) features.insert("rescue");
    }
    EXPECT_THAT(features, testing::ElementsAre("clients", "freeing", "load", "old", "rescue"));
  }
}

TEST(Choice, ARunWithClientsGivesWayToAnotherSize) {
  Choice choice;
  choice.scenario = scenarios::find_scenario("swarm");
  ASSERT_EQ(plan_of(choice, 3).value().cluster.clients.on, 1);
  choice.settings = {{"nodes", "1"}};
  EXPECT_EQ(plan_of(choice, 3).value().cluster.clients.on, 0);
}

scenarios::RunPlan transformed(const char* scenario,
                               std::uint64_t seed,
                               std::vector<std::pair<std::string, std::string>> settings) {
  return plan_of({.scenario = scenarios::find_scenario(scenario), .settings = std::move(settings)},
                 seed)
      .value();
}

TEST(Transforms, ChangeAShareOfTheSeedsAndLeaveThemValid) {
  int changed = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const scenarios::RunPlan drawn = transformed("swarm", seed, {{"transform", "none"}});
    EXPECT_TRUE(drawn.faults ==
                scenarios::log_subject()
                    .draw(*scenarios::find_scenario("swarm"), seed, sim::Profile::kDefault)
                    .faults);
    changed += transformed("swarm", seed, {}) == drawn ? 0 : 1;
    const scenarios::RunPlan plan = transformed("swarm", seed, {{"transform", "all"}});
    EXPECT_EQ(validate(plan), "") << seed;
    EXPECT_EQ(plan.operations.size(), drawn.operations.size()) << seed;
  }
  EXPECT_THAT(changed, testing::AllOf(testing::Gt(100), testing::Lt(200)));
}

TEST(Transforms, AGapLiesInsideAFaultAndHasNoOperations) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const scenarios::RunPlan drawn = transformed("coordinator_crash", seed, {});
    EXPECT_EQ(drawn.faults.size(), 5u) << "an exact scenario is transformed only on request";
    const scenarios::RunPlan plan = transformed("coordinator_crash", seed, {{"transform", "all"}});
    const Duration gap = plan.world.length - drawn.world.length;
    EXPECT_GT(gap, drawn.world.length) << seed;
    EXPECT_GT(std::ranges::max(plan.faults, {}, &sim::Fault::duration).duration, gap) << seed;
    for (std::size_t i = 0; i < plan.operations.size(); ++i) {
      EXPECT_THAT(plan.operations[i].at - drawn.operations[i].at, testing::AnyOf(Duration(), gap))
          << seed;
    }
  }
}

// The simulator's own devices, such as a stand-in, must not assume the faults of their script.
TEST(Transforms, RaiseNoFalseAlarmInScripts) {
  for (const char* const name : {"stand_in", "last_witness", "first_start_lost_disk"}) {
    Player player({.scenario = scenarios::find_scenario(name), .settings = {{"transform", "all"}}},
                  Repeats::kNone);
    for (const std::uint64_t seed : {200003, 200014, 200019, 200022, 200036, 200046})
      EXPECT_EQ(player.play(seed, {}).exit_code(), kExitPassed) << name << " " << seed;
  }
}

TEST(Transforms, RespectTheUsersSettings) {
  std::set<sim::FaultClass> classes;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const scenarios::RunPlan plan = transformed(
        "steady", seed, {{"transform", "all"}, {"schedule.crashes_every", "0s"}, {"length", "2s"}});
    EXPECT_EQ(plan.world.length, Duration::seconds(2));
    for (const sim::Fault& fault : plan.faults)
      classes.insert(info(fault.kind).fault_class);
  }
  EXPECT_TRUE(classes.contains(sim::FaultClass::kWipes));
  EXPECT_FALSE(classes.contains(sim::FaultClass::kCrashes));
  Choice choice = duel();
  choice.settings = {{"transform", "0"}};
  EXPECT_EQ(plan_of(choice, 1).error(), "--set transform=0: use one of none some all");
}

TEST(Choice, AClusterOfAnotherSizeHasItsMajority) {
  Choice choice;
  choice.scenario = scenarios::find_scenario("swarm");
  for (const int nodes : {1, 4, 7}) {
    choice.settings = {{"nodes", std::to_string(nodes)}};
    const auto plan = plan_of(choice, 11);
    ASSERT_TRUE(plan.has_value()) << plan.error();
    EXPECT_EQ(plan->world.quorum, nodes / 2 + 1);
  }
}

}  // namespace
}  // namespace holdfast::tools
