// What the repairs of the Mesos log are for (docs/operate/mesos.md, 3): with a rule of Mesos
// switched back entries are lost, and with ours the same run passes.  scenarios/compat/*.plan tell
// each story.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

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

RunResult play(const RunPlan& plan) {
  StackPool stacks;
  return run(plan, stacks);
}

std::set<std::string> broken(const RunResult& result) {
  std::set<std::string> names;
  for (const properties::Violation& violation : result.violations)
    names.emplace(violation.property);
  return names;
}

// Not merely a rule of the acceptor: an entry that a client was told is in the log is not there.
void expect_entries_lost(const RunPlan& plan, std::string_view which) {
  const RunResult result = play(plan);
  EXPECT_EQ(result.exit_code, kSafety) << which;
  const std::set<std::string> names = broken(result);
  EXPECT_TRUE(names.contains("agreement")) << which;
  EXPECT_TRUE(names.contains("durability")) << which;
}

void expect_clean(const RunPlan& plan, std::string_view which) {
  const RunResult result = play(plan);
  for (const properties::Violation& violation : result.violations)
    ADD_FAILURE() << which << ": " << violation.describe();
  EXPECT_EQ(result.outcome, RunOutcome::kPassed) << which << ": " << result.note;
}

// ---- The shrunk plans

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
    const std::set<std::string> names = broken(play(less));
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

// ---- The scenarios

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

// ---- The swarm, which aims at nothing

struct Search {
  const char* gap;
  // Switches the rule of Mesos back, and what else the swarm needs to find the gap.
  void (*set)(ClusterOptions&);
  // Several times as many as it took; which seeds they are changes with every change of the core.
  std::uint64_t seeds_max;
};

// For test names.
void PrintTo(const Search& search, std::ostream* out) {
  *out << search.gap;
}

class SwarmLong : public testing::TestWithParam<Search> {};

// Prints the first seed that loses an entry.
TEST_P(SwarmLong, FindsThatEntriesAreLostAndNoneWithTheRepair) {
  std::uint64_t objected = 0;
  for (std::uint64_t seed = 1; seed <= GetParam().seeds_max; ++seed) {
    RunPlan plan = draw_members_only(seed, sim::Profile::kDefault);
    GetParam().set(plan.cluster);
    const std::set<std::string> names = broken(play(plan));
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
                         SwarmLong,
                         testing::Values(Search{"g1",
                                                [](ClusterOptions& members) {
                                                  members.mesos_compat.d1 = true;
                                                  members.mesos_compat.d14 = true;
                                                  members.resend_min = Duration::milliseconds(2);
                                                  members.resend_max = Duration::milliseconds(10);
                                                },
                                                60'000},
                                         Search{"g2",
                                                [](ClusterOptions& members) {
                                                  members.mesos_compat.d2 = true;
                                                  members.mesos_compat.d14 = true;
                                                },
                                                40'000},
                                         Search{"g3",
                                                [](ClusterOptions& members) {
                                                  members.mesos_compat.d3 = true;
                                                  members.window = 1;
                                                  members.careless_clients = 1;
                                                },
                                                1'000}),
                         [](const auto& test) { return std::string(test.param.gap); });

// ---- What is slow only

// D8 is no gap: with it back everything takes longer, and stays right.
TEST(Swarm, WithD8SwitchedBackNothingIsLost) {
  for (std::uint64_t seed = 1; seed <= 25; ++seed) {
    RunPlan plan = draw_members_only(seed, sim::Profile::kDefault);
    plan.cluster.mesos_compat.d8 = true;
    const RunResult result = play(plan);
    EXPECT_NE(result.exit_code, kSafety) << "seed " << seed;
    for (const properties::Violation& violation : result.violations) {
      EXPECT_NE(violation.failure, properties::FailureClass::kSafety) << violation.describe();
    }
  }
}

}  // namespace
}  // namespace holdfast::scenarios
