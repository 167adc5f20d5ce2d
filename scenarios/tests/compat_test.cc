// Shows why the Mesos log needs its repairs (docs/internals/origins.md): with a rule of Mesos
// switched back on, entries are lost, and with our rule the same run passes.  The files
// scenarios/compat/*.plan describe each case.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "sim/plan/schedule.h"

#include "scenarios/catalog/catalog.h"
#include "scenarios/plan/plan_file.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

constexpr int kSafety = 12;

RunPlan repaired(RunPlan plan) {
  const ClusterOptions ours;
  plan.cluster.mesos_compat = ours.mesos_compat;
  return plan;
}

RunResult run_plan(const RunPlan& plan) {
  StackPool stacks;
  return run(plan, stacks);
}

std::set<std::string> broken(const RunResult& result) {
  std::set<std::string> names;
  for (const properties::Violation& violation : result.violations)
    names.emplace(violation.property);
  return names;
}

// The run must really lose an acknowledged entry.  It is not enough that a member breaks one of the
// rules of a Paxos acceptor.
void expect_entries_lost(const RunPlan& plan, std::string_view which) {
  const RunResult result = run_plan(plan);
  EXPECT_EQ(result.exit_code, kSafety) << which;
  const std::set<std::string> names = broken(result);
  EXPECT_TRUE(names.contains("agreement")) << which;
  EXPECT_TRUE(names.contains("durability")) << which;
}

void expect_clean(const RunPlan& plan, std::string_view which) {
  const RunResult result = run_plan(plan);
  for (const properties::Violation& violation : result.violations)
    ADD_FAILURE() << which << ": " << violation.describe();
  EXPECT_EQ(result.outcome, RunOutcome::kPassed) << which << ": " << result.note;
}

// ---- The saved plan files, each a failing run that was reduced to a few faults and operations.

std::vector<std::filesystem::path> plan_files() {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(HOLDFAST_COMPAT_DIR)) {
    if (entry.path().extension() == ".plan") files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

class ShrunkPlan : public testing::TestWithParam<std::filesystem::path> {
 protected:
  void SetUp() override {
    std::ifstream in(GetParam());
    std::ostringstream text;
    text << in.rdbuf();
    auto file = parse_plan_file(text.str());
    ASSERT_TRUE(file.has_value()) << file.error();
    plan = std::move(file->plan);
  }

  RunPlan plan;
};

TEST_P(ShrunkPlan, LosesEntriesByTheRuleOfMesos) {
  expect_entries_lost(plan, "as it is");
}

TEST_P(ShrunkPlan, PassesByOurs) {
  expect_clean(repaired(plan), "repaired");
}

TEST_P(ShrunkPlan, NothingInItCanBeLeftOut) {
  const auto lost = [](const RunPlan& less) {
    const std::set<std::string> names = broken(run_plan(less));
    return names.contains("agreement") && names.contains("durability");
  };
  for (std::size_t i = 0; i < plan.faults.size(); ++i) {
    RunPlan less = plan;
    less.faults.erase(less.faults.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT_FALSE(lost(less)) << "fault " << plan.faults[i];
  }
  for (std::size_t i = 0; i < plan.operations.size(); ++i) {
    RunPlan less = plan;
    less.operations.erase(less.operations.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT_FALSE(lost(less)) << "operation " << plan.operations[i];
  }
}

INSTANTIATE_TEST_SUITE_P(Gaps, ShrunkPlan, testing::ValuesIn(plan_files()), [](const auto& test) {
  return test.param.stem().string();
});

// ---- The scenarios.

class Story : public testing::TestWithParam<const char*> {};

TEST_P(Story, LosesEntriesOnEverySeedAndNoneWithTheRepair) {
  const Scenario* scenario = find_scenario(GetParam());
  ASSERT_NE(scenario, nullptr);
  EXPECT_TRUE(scenario->planted);
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const RunPlan plan = scenario->draw(seed, sim::Profile::kDefault);
    expect_entries_lost(plan, "seed " + std::to_string(seed));
    expect_clean(repaired(plan), "seed " + std::to_string(seed));
  }
}

INSTANTIATE_TEST_SUITE_P(Gaps,
                         Story,
                         testing::Values("mesos_g1", "mesos_g2a", "mesos_g2b", "mesos_g3"),
                         [](const auto& test) { return std::string(test.param); });

// ---- Random runs, which follow no script.

constexpr Duration millis(std::int64_t n) {
  return Duration::milliseconds(n);
}

// The plan has one second of elections and appends, on a network that loses a quarter of the
// frames.  Members fetch missed entries late, so a position stays open for the next coordinator.
// Such runs take a few milliseconds, and lose entries by Mesos's bugs G1 and G2
// (docs/internals/origins.md) far more often than the simulator's general random runs.
RunPlan lossy_plan(std::uint64_t seed, int members, Duration appends_every) {
  RunPlan plan;
  plan.world.seed = seed;
  plan.world.nodes = members;
  plan.world.quorum = members / 2 + 1;
  plan.world.length = millis(1000);
  plan.world.restart_max = millis(11);
  plan.world.network.loss_ppm = 250'000;
  plan.cluster.store = StoreKind::kMemory;
  plan.cluster.fetch_delay = millis(1000);
  plan.cluster.mesos_compat.d14 = true;
  plan.operations = draw_operations(plan.world,
                                    {.appends_every = appends_every,
                                     .elections_every = millis(150),
                                     .truncations_every = {},
                                     .reads_every = {},
                                     .catchups_every = {},
                                     .burst_max = 4,
                                     .favourite_ppm = 0});
  return plan;
}

RunPlan draw_g1(std::uint64_t seed) {
  RunPlan plan = lossy_plan(seed, 5, millis(15));
  plan.world.network.delay_spread = millis(4);
  plan.cluster.mesos_compat.d1 = true;
  return plan;
}

RunPlan draw_g2(std::uint64_t seed) {
  RunPlan plan = lossy_plan(seed, 3, millis(30));
  plan.world.network.tail_ppm = 150'000;
  plan.world.network.tail_doublings_max = 8;
  plan.world.schedule.wipes_every = millis(200);
  plan.world.schedule.fault_length_max = millis(100);
  plan.faults = sim::draw_faults(plan.world);
  plan.cluster.resend_min = millis(10);
  plan.cluster.resend_max = millis(40);
  plan.cluster.chosen_interval = millis(2000);
  plan.cluster.mesos_compat.d2 = true;
  return plan;
}

RunPlan draw_g3(std::uint64_t seed) {
  RunPlan plan = draw_members_only(seed, sim::Profile::kDefault);
  plan.cluster.mesos_compat.d3 = true;
  plan.cluster.window = 1;
  plan.cluster.careless_clients = 1;
  return plan;
}

struct Search {
  const char* gap;
  // Draws a plan in which the members follow the faulty rule of Mesos that this search is about.
  RunPlan (*draw)(std::uint64_t seed);
  // The most seeds to try.  It is several times the number that it takes on average to lose an
  // entry, because every change of the protocol's code changes which seeds fail.
  std::uint64_t seeds_max;
};

// GoogleTest uses this function in the names of the tests.
void PrintTo(const Search& search, std::ostream* out) {
  *out << search.gap;
}

class RandomRuns : public testing::TestWithParam<Search> {};

// Searches for the first seed that loses an entry under the faulty rule of Mesos, and prints it.
// The same run must pass with our rule.
TEST_P(RandomRuns, FindThatEntriesAreLostAndNoneWithTheRepair) {
  std::uint64_t objected = 0;
  for (std::uint64_t seed = 1; seed <= GetParam().seeds_max; ++seed) {
    const RunPlan plan = GetParam().draw(seed);
    const std::set<std::string> names = broken(run_plan(plan));
    objected += !names.empty();
    if (!names.contains("agreement") || !names.contains("durability")) continue;
    std::cout << GetParam().gap << ": entries lost first at seed " << seed << "; " << objected
              << " seeds up to there fail\n";
    expect_clean(repaired(plan), "seed " + std::to_string(seed));
    return;
  }
  ADD_FAILURE() << "not one of " << GetParam().seeds_max << " seeds loses entries";
}

INSTANTIATE_TEST_SUITE_P(Gaps,
                         RandomRuns,
                         testing::Values(Search{"g1", draw_g1, 20'000},
                                         Search{"g2", draw_g2, 10'000},
                                         Search{"g3", draw_g3, 1'000}),
                         [](const auto& test) { return std::string(test.param.gap); });

// ---- A rule of Mesos that is slow, but loses no entries.

// With the switch `d8`, a member catches up as in Mesos, by one Paxos round per position.  That
// takes longer, but must stay correct.
TEST(Swarm, WithD8SwitchedBackNothingIsLost) {
  for (std::uint64_t seed = 1; seed <= 25; ++seed) {
    RunPlan plan = draw_members_only(seed, sim::Profile::kDefault);
    plan.cluster.mesos_compat.d8 = true;
    const RunResult result = run_plan(plan);
    EXPECT_NE(result.exit_code, kSafety) << "seed " << seed;
    for (const properties::Violation& violation : result.violations) {
      EXPECT_NE(violation.failure, properties::FailureClass::kSafety) << violation.describe();
    }
  }
}

}  // namespace
}  // namespace holdfast::scenarios
