// Tests the replay of the checker's schedules with LevelDB and the simulator's judges.

#include "scenarios/explore/trial.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "protocol/env/hash.h"

#include "scenarios/explore/log_oracle.h"

namespace holdfast::scenarios {
namespace {

using explore::SystemEvent;

Configuration booting(const std::string& name) {
  const auto& all = configurations();
  const auto found = std::ranges::find(all, name, &Configuration::name);
  EXPECT_NE(found, all.end()) << name;
  return from_boot(*found);
}

// Returns a random sequence of possible events.
std::vector<SystemEvent> walk(const Configuration& configuration,
                              const ExploreOptions& options,
                              std::uint64_t seed) {
  constexpr std::size_t kMost = 70;
  const LogNodeFactory node_factory(configuration.node_factory);
  const LogOracle oracle(configuration.node_factory.members, configuration.node_factory.newcomers);
  explore::System system(
      node_factory, oracle, configuration.bounds, options.terms, options.reductions);
  std::vector<SystemEvent> events;
  while (events.size() < kMost) {
    const std::vector<SystemEvent> possible = system.possible();
    if (possible.empty()) break;
    events.push_back(possible[mix(seed, events.size()) % possible.size()]);
    EXPECT_TRUE(system.apply(events.back()));
    EXPECT_EQ(system.violation(), "");
  }
  return events;
}

struct Budgeted {
  const char* name;
  explore::Budget budget;
  const char* configuration = "running";
};

class Walks : public testing::TestWithParam<Budgeted> {};

// LevelDB must behave like the checker's disks, and no judge may object to a schedule that the
// oracle accepts.
TEST_P(Walks, AreInOrder) {
  constexpr std::uint64_t kWalks = 60;
  Configuration configuration = booting(GetParam().configuration);
  configuration.bounds.budget = GetParam().budget;
  const ExploreOptions options;
  std::uint64_t reopened = 0;
  for (std::uint64_t seed = 1; seed <= kWalks; ++seed) {
    const std::vector<SystemEvent> events = walk(configuration, options, seed);
    const ReplayVerdict tried = try_events(configuration, options, events);
    ASSERT_EQ(tried.problem, "") << seed;
    ASSERT_TRUE(tried.violations.empty()) << seed << ": " << tried.violations.front();
    ASSERT_EQ(tried.events, events.size()) << seed;
    reopened += tried.reopened;
  }
  if (configuration.bounds.budget.crashes > 0) {
    EXPECT_GT(reopened, kWalks / 3);
  } else {
    EXPECT_LE(reopened, kWalks / 3);
  }
}

// The first five counts in `operations` are elections, appends, truncations, catch-ups and reads.
// The ninth is for changes of the member list.
const Budgeted kBudgets[] = {
    {.name = "appends", .budget = {.operations = {2, 3, 0, 0, 1}, .duplicates = 1}},
    {.name = "crashes", .budget = {.operations = {2, 3}, .crashes = 3}},
    {.name = "truncations", .budget = {.operations = {2, 3, 2, 1, 1}, .crashes = 2}},
    {.name = "wipes", .budget = {.operations = {2, 2}, .alarms = 2, .wipes = 1}},
    {.name = "joins",
     .budget = {.operations = {2, 2, 0, 0, 0, 0, 0, 0, 1}, .alarms = 4, .crashes = 3},
     .configuration = "grow"},
    {.name = "leaves",
     .budget = {.operations = {2, 1, 0, 0, 0, 0, 0, 0, 1}, .crashes = 3},
     .configuration = "shrink"},
    {.name = "migrations",
     .budget = {.operations = {2, 1}, .alarms = 1, .crashes = 2},
     .configuration = "migration"},
    {.name = "errors", .budget = {.operations = {1, 2, 1}, .crashes = 1, .disk_errors = 1}},
};

INSTANTIATE_TEST_SUITE_P(Short, Walks, testing::ValuesIn(kBudgets), [](const auto& each) {
  return std::string(each.param.name);
});

// The judges must also see a violation that the search finds under the rules of Mesos.
TEST(Trial, SeesAGap) {
  const auto& all = configurations();
  const auto found = std::ranges::find(all, std::string("mesos_g3"), &Configuration::name);
  ASSERT_NE(found, all.end());
  const ExploreOptions options;
  const Explored explored = explore_log(*found, options, {});
  ASSERT_FALSE(explored.counterexample.empty());
  Configuration configuration = *found;
  configuration.bounds = explored.bounds;
  std::vector<SystemEvent> events = explore::events_of(explored.counterexample);
  const ReplayVerdict tried = try_events(configuration, options, events);
  ASSERT_FALSE(tried.violations.empty());
  // The schedule proposes two values under one ballot, which violates the property `monotonic`.
  EXPECT_TRUE(tried.violations.front().starts_with("monotonic: ")) << tried.violations.front();
  EXPECT_EQ(tried.wrong_after, events.size());
  EXPECT_EQ(tried.problem, "");

  // Without its last event, the schedule violates nothing.
  events.pop_back();
  EXPECT_TRUE(try_events(configuration, options, events).violations.empty());
}

// Returns the disk image that a process leaves after it has written its metadata.
explore::Image left_by_a_life(KeptFiles& kept) {
  FileStore store({}, kept);
  EXPECT_TRUE(store.open());
  EXPECT_TRUE(store.write({.metadata = Metadata{.status = Status::kVoting}, .actions = {}}));
  const std::vector<explore::Image> left = store.survivors();
  EXPECT_EQ(left.size(), 1u);
  EXPECT_EQ(kept.files.count(left.front()), 1u);
  return left.front();
}

// LevelDB's write-ahead log is removed between two boots, so its contents differ from the model.
TEST(FileStore, SaysWhereLevelDbIsAnotherDisk) {
  KeptFiles kept;
  const explore::Image left = left_by_a_life(kept);
  std::erase_if(kept.files.at(left).files,
                [](const auto& file) { return file.first.ends_with(".log"); });
  FileStore second(left, kept);
  (void)second.open();
  EXPECT_EQ(kept.problem, "open: LevelDB's contents differ from the checker's model of the disk");
}

TEST(FileStore, KeepsItsFilesFromLifeToLife) {
  KeptFiles kept;
  FileStore second(left_by_a_life(kept), kept);
  const auto restored = second.open();
  ASSERT_TRUE(restored);
  EXPECT_EQ(restored->metadata.status, Status::kVoting);
  EXPECT_EQ(kept.problem, "");
}

TEST(Trial, AsksAllWhoCanBeAsked) {
  const std::vector<std::string> names = tried_properties();
  EXPECT_GE(names.size(), 14u);
  for (const char* const left_out : {"progress", "steady"})
    EXPECT_EQ(std::ranges::count(names, left_out), 0) << left_out;
}

}  // namespace
}  // namespace holdfast::scenarios
