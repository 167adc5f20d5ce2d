#include <functional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scenarios/explore/exploration.h"
#include "scenarios/explore/log_oracle.h"

namespace holdfast::scenarios {
namespace {

using explore::Disks;
using explore::Ending;
using explore::Identity;
using ::testing::ElementsAre;

const Configuration& named(const std::string& name) {
  for (const Configuration& configuration : configurations())
    if (configuration.name == name) return configuration;
  ADD_FAILURE() << "no configuration " << name;
  return configurations().front();
}

// The cases are small, and most have no marks, because the reference engine is slow.
struct Case {
  const char* name;
  const char* configuration;
  std::function<void(explore::Bounds&, ExploreOptions&)> change;
  bool keeps_marks = false;
};

class Engines : public testing::TestWithParam<Case> {};

TEST_P(Engines, MeetTheSameStates) {
  Configuration configuration = named(GetParam().configuration);
  configuration.node_factory.keeps_marks = GetParam().keeps_marks;
  ExploreOptions options;
  GetParam().change(configuration.bounds, options);
  const Explored memo = explore_log(configuration, options, {});
  options.engine = Engine::kReplay;
  const Explored replay = explore_log(configuration, options, {});
  EXPECT_EQ(memo.result.ending, Ending::kExhausted) << memo.result.violation.text;
  EXPECT_EQ(replay.result.ending, Ending::kExhausted) << replay.result.violation.text;
  EXPECT_GT(memo.result.progress.states, 50u);
  EXPECT_EQ(memo.result.progress.states, replay.result.progress.states);
  EXPECT_EQ(memo.result.progress.transitions, replay.result.progress.transitions);
  EXPECT_EQ(memo.result.states_sum, replay.result.states_sum);
  EXPECT_EQ(memo.result.terminals_sum, replay.result.terminals_sum);
}

// Uses ordered links.  If `budget` has no operations, it gets two appends.
void connect(explore::Bounds& bounds, explore::Budget budget) {
  if (budget.operations == explore::Budget().operations) budget.operations[1] = 2;
  bounds.budget = budget;
  bounds.links = explore::Links::kConnections;
}

// This budget has an append, a change of the members and a crash.
constexpr explore::Budget kGrowth{.operations = {0, 1, 0, 0, 0, 0, 0, 0, 1}, .crashes = 1};

const Case kCases[] = {
    {.name = "crash", .configuration = "boot-2", .change = [](auto&, auto&) {}},
    {.name = "slow_disks",
     .configuration = "boot-2",
     .change =
         [](auto& bounds, auto& options) {
           bounds.budget.crashes = 0;
           options.terms.disks = Disks::kSlow;
         }},
    {.name = "histories",
     .configuration = "boot-2",
     .change =
         [](auto& bounds, auto& options) {
           bounds.budget = {};
           bounds.budget.operations[0] = 1;
           bounds.budget.duplicates = 1;
           options.terms.identity = Identity::kHistory;
         }},
    {.name = "wipe",
     .configuration = "boot-2",
     .change =
         [](auto& bounds, auto&) {
           bounds.budget = {};
           bounds.budget.operations[0] = 1;
           bounds.budget.wipes = 1;
         }},
    {.name = "no_frame_is_dead",
     .configuration = "boot-2",
     .change = [](auto&, auto& options) { options.reductions.dead_frames = false; }},
    {.name = "alarm",
     .configuration = "boot-2",
     .change =
         [](auto& bounds, auto&) {
           bounds.budget = {};
           bounds.budget.operations[0] = 1;
           bounds.budget.alarms = 1;
         }},
    {.name = "connections",
     .configuration = "boot-2",
     .change = [](auto& bounds, auto&) { bounds.links = explore::Links::kConnections; }},
    {.name = "connections_and_duplicates",
     .configuration = "running",
     .change = [](auto& bounds, auto&) { connect(bounds, {.duplicates = 1}); }},
    {.name = "connections_that_are_cut",
     .configuration = "running",
     .change = [](auto& bounds, auto&) { connect(bounds, {.cuts = 1}); }},
    {.name = "connections_and_elections",
     .configuration = "running",
     .change = [](auto& bounds, auto&) { connect(bounds, {.operations = {1}}); }},
    {.name = "connections_and_wipes",
     .configuration = "running",
     .change =
         [](auto& bounds, auto&) {
           connect(bounds, {.wipes = 1});
           bounds.budget.operations = {};
         }},
    {.name = "disk_errors",
     .configuration = "boot-2",
     .change =
         [](auto& bounds, auto&) {
           bounds.budget = {};
           bounds.budget.operations[0] = 1;
           bounds.budget.operations[1] = 1;
           bounds.budget.disk_errors = 1;
         }},
    {.name = "where",
     .configuration = "running",
     .change =
         [](auto& bounds, auto&) {
           connect(bounds, {.crashes = 1});
           bounds.where.crashes = 0b010;
         }},
    {.name = "who_stays_down",
     .configuration = "running",
     .change =
         [](auto& bounds, auto&) {
           connect(bounds, {.crashes = 1});
           bounds.where.boots = 0b101;
         }},
    {.name = "overreach",
     .configuration = "running",
     .change =
         [](auto& bounds, auto&) {
           connect(bounds, {});
           bounds.budget.operations[static_cast<std::size_t>(LogOperation::kOverreach)] = 1;
         }},
    {.name = "running",
     .configuration = "running",
     .change = [](auto& bounds, auto&) { bounds.budget.operations[1] = 1; }},
    {.name = "grow",
     .configuration = "grow",
     .change = [](auto& bounds, auto&) { connect(bounds, kGrowth); }},
    {.name = "two_lists",
     .configuration = "two-lists",
     .change =
         [](auto& bounds, auto&) {
           connect(bounds, {.operations = {1, 1}});
         }},
    {.name = "marks_and_crashes",
     .configuration = "running",
     .change =
         [](auto& bounds, auto&) {
           connect(bounds, {.operations = {0, 1}, .crashes = 1});
         },
     .keeps_marks = true},
    {.name = "marks_and_wipes",
     .configuration = "running",
     .change =
         [](auto& bounds, auto&) {
           connect(bounds, {.wipes = 1});
           bounds.budget.operations = {};
         },
     .keeps_marks = true},
#ifndef __SANITIZE_ADDRESS__
    // These cases are too large for ASan, which makes them ten times as slow.
    {.name = "connections_crashes_and_wipes",
     .configuration = "boot-2",
     .change = [](auto& bounds,
                  auto&) { connect(bounds, {.operations = {1}, .crashes = 1, .wipes = 1}); }},
    {.name = "pieces",
     .configuration = "pieces",
     .change = [](auto&, auto& options) { options.terms.disks = Disks::kSlow; }},
#endif
};

INSTANTIATE_TEST_SUITE_P(Small, Engines, testing::ValuesIn(kCases), [](const auto& each) {
  return std::string(each.param.name);
});

TEST(Configurations, ScriptsArePossible) {
  for (const Configuration& configuration : configurations()) {
    const Explored explored = explore_log(configuration, {}, {.states = 1});
    EXPECT_EQ(explored.result.progress.states, 1u) << configuration.name;
    EXPECT_TRUE(explored.unreachable.empty()) << configuration.name << ": " << explored.unreachable;
  }
}

TEST(Configurations, AScriptThatIsNotPossibleIsNamedAndExploresNothing) {
  Configuration configuration = named("boot");
  configuration.script.assign(2, {.what = explore::Command::What::kBoot});
  const Explored explored = explore_log(configuration, {}, {});
  EXPECT_EQ(explored.unreachable, "line 2 of the script is not possible there");
  EXPECT_EQ(explored.result.ending, Ending::kStopped);
  EXPECT_EQ(explored.result.progress.states, 0u);
}

// Returns the members that vote after the configuration's script and then `more` have run.
std::vector<unsigned> voters_after(const Configuration& configuration,
                                   const std::vector<explore::Command>& more = {}) {
  const LogNodeFactory node_factory(configuration.node_factory);
  const LogOracle oracle(configuration.node_factory.members, configuration.node_factory.newcomers);
  explore::Members members(node_factory, {.disks = Disks::kEager});
  explore::Bounds bounds = configuration.bounds;
  bounds.links = explore::Links::kConnections;
  bounds.budget = {.alarms = 50, .crashes = 3, .wipes = 2};
  bounds.budget.operations.fill(3);
  explore::ClusterSpace space(members, oracle, bounds, {});
  std::vector<explore::Command> script = configuration.script;
  script.insert(script.end(), more.begin(), more.end());
  EXPECT_EQ(space.start_after(script), "");
  explore::Transitions start;
  space.initial(start);
  EXPECT_EQ(space.violation(start.next(0)), "");
  std::vector<unsigned> voters;
  for (explore::Node node = 0; node < node_factory.nodes(); ++node)
    if ((members.local(start.next(0)[node]).standing.asks & 1) != 0) voters.push_back(node + 1);
  return voters;
}

// Member 5 has recovered, and then member 3 has lost its disk.
TEST(Configurations, LostVotesBeginsWithAMemberThatHasRecovered) {
  EXPECT_THAT(voters_after(named("lost-votes")), ElementsAre(1, 2, 4, 5));
}

TEST(Configurations, a_change_ends_with_the_members_that_are_wanted) {
  const explore::Command change{.what = explore::Command::What::kPerform,
                                .operation = static_cast<std::uint8_t>(LogOperation::kChange)};
  const explore::Command settle{.what = explore::Command::What::kSettle};
  EXPECT_THAT(voters_after(named("grow")), ElementsAre(1));
  EXPECT_THAT(voters_after(named("grow"), {change, settle}), ElementsAre(1, 2));
  EXPECT_THAT(voters_after(named("shrink"), {change, settle}), ElementsAre(1, 2));
  EXPECT_THAT(voters_after(named("swap"), {change, settle}), ElementsAre(2, 3));
}

TEST(Configurations, two_lists_are_in_use_until_others_hear_of_the_new_one) {
  const explore::Command settle{.what = explore::Command::What::kSettle};
  explore::Command elect{.what = explore::Command::What::kPerform};
  EXPECT_THAT(voters_after(named("two-lists")), ElementsAre(1, 2, 3));
  const explore::Command ring{.what = explore::Command::What::kRing};
  EXPECT_THAT(voters_after(named("two-lists"), {elect, settle, ring, settle}),
              ElementsAre(1, 2, 3));
  elect.node = 2;
  EXPECT_THAT(voters_after(named("two-lists"), {elect, settle}), ElementsAre(1, 2));
  EXPECT_THAT(voters_after(named("wiped-in-change")), ElementsAre(1, 3));
}

// --- The reductions.

struct LeftOut {
  const char* name;
  const char* configuration;
  explore::Budget budget;
  explore::Links links = explore::Links::kUnordered;
  // With marks, only answers to an earlier boot are dead frames.
  bool keeps_marks = false;
};

class Reductions : public testing::TestWithParam<LeftOut> {
 protected:
  static Explored explored_with(const ExploreOptions& options) {
    Configuration configuration = named(GetParam().configuration);
    configuration.bounds.budget = GetParam().budget;
    configuration.bounds.links = GetParam().links;
    configuration.node_factory.keeps_marks = GetParam().keeps_marks;
    return explore_log(configuration, options, {});
  }

  // A reduction lets the search skip some events, and `take_back` switches one off.  The members
  // must reach the same states either way, and the search must be smaller with the reduction.
  void audit(void (*take_back)(explore::Reductions&)) {
    ExploreOptions options;
    const Explored without = explored_with(options);
    take_back(options.reductions);
    const Explored with = explored_with(options);
    EXPECT_EQ(without.result.ending, Ending::kExhausted) << without.result.violation.text;
    EXPECT_EQ(with.result.ending, Ending::kExhausted) << with.result.violation.text;
    EXPECT_EQ(without.locals, with.locals);
    const auto work = [](const Explored& explored) {
      return explored.result.progress.states + explored.result.progress.transitions;
    };
    EXPECT_LT(work(without), work(with));
  }
};

TEST_P(Reductions, DeadFramesLeadToNoStateOfAMember) {
  audit([](explore::Reductions& reductions) { reductions.dead_frames = false; });
}

TEST_P(Reductions, IdleDeliveriesLeadToNoStateOfAMember) {
  const auto take_back = [](explore::Reductions& reductions) {
    reductions.idle_deliveries = false;
  };
  if (GetParam().links == explore::Links::kUnordered) return audit(take_back);
  // On ordered links the search skips no delivery, so this option must make no difference.
  ExploreOptions options;
  const Explored without = explored_with(options);
  take_back(options.reductions);
  const Explored with = explored_with(options);
  EXPECT_EQ(without.result.states_sum, with.result.states_sum);
  EXPECT_EQ(without.result.progress.transitions, with.result.progress.transitions);
}

// The counts in `operations` are elections, appends, truncations and catch-ups, in this order.
const LeftOut kLeftOut[] = {
    {.name = "duplicate",
     .configuration = "running",
     .budget = {.operations = {0, 2}, .duplicates = 1}},
    {.name = "elected",
     .configuration = "elected",
     .budget = {.operations = {0, 2}, .duplicates = 1}},
    {.name = "two_terms",
     .configuration = "two-terms",
     .budget = {.operations = {0, 2}, .duplicates = 1}},
    {.name = "crash", .configuration = "running", .budget = {.operations = {0, 2}, .crashes = 1}},
    {.name = "wipe", .configuration = "running", .budget = {.wipes = 1}},
    {.name = "truncate", .configuration = "running", .budget = {.operations = {0, 2, 1}}},
    {.name = "election_on_connections",
     .configuration = "running",
     .budget = {.operations = {1, 1}},
     .links = explore::Links::kConnections},
    {.name = "crash_on_connections",
     .configuration = "running",
     .budget = {.operations = {1}, .crashes = 1},
     .links = explore::Links::kConnections},
    {.name = "wipe_on_connections",
     .configuration = "running",
     .budget = {.operations = {0, 1}, .wipes = 1},
     .links = explore::Links::kConnections},
    {.name = "change_on_connections",
     .configuration = "grow",
     .budget = kGrowth,
     .links = explore::Links::kConnections},
    {.name = "marks_on_connections",
     .configuration = "running",
     .budget = {.operations = {0, 1}, .wipes = 1},
     .links = explore::Links::kConnections,
     .keeps_marks = true},
    {.name = "cut_on_connections",
     .configuration = "running",
     .budget = {.operations = {1}, .cuts = 1},
     .links = explore::Links::kConnections},
};

INSTANTIATE_TEST_SUITE_P(Small, Reductions, testing::ValuesIn(kLeftOut), [](const auto& each) {
  return std::string(each.param.name);
});

// --- Bugs that the search must find.

TEST(Gaps, APromiseThatAVoteDoesNotRaise) {
  const Explored g1 = explore_log(named("mesos_g1"), {}, {});
  ASSERT_EQ(g1.result.ending, Ending::kViolation);
  EXPECT_EQ(g1.confirmed, g1.result.violation.text);
  EXPECT_EQ(g1.result.violation.events.size(), 10u) << g1.result.violation.text;
}

TEST(Walks, AreTheSameAgainAndFindTheGap) {
  ExploreOptions options;
  options.walks = {.walks = 2000, .seed = 7};
  const Explored first = explore_log(named("mesos_g3"), options, {});
  const Explored again = explore_log(named("mesos_g3"), options, {});
  ASSERT_EQ(first.result.ending, Ending::kViolation);
  EXPECT_EQ(first.confirmed, first.result.violation.text);
  EXPECT_EQ(first.result.violation.events, again.result.violation.events);
  EXPECT_EQ(first.walked->walks, again.walked->walks);

  const Explored repaired = explore_log(named("two-terms"), options, {});
  EXPECT_EQ(repaired.result.ending, Ending::kExhausted) << repaired.result.violation.text;
  EXPECT_EQ(repaired.walked->walks, 2000u);
  EXPECT_GT(repaired.walked->longest, 8u);
}

TEST(Gaps, TheWinnersBallot) {
  const Explored g3 = explore_log(named("mesos_g3"), {}, {});
  ASSERT_EQ(g3.result.ending, Ending::kViolation);
  EXPECT_EQ(g3.confirmed, g3.result.violation.text);
  EXPECT_EQ(g3.result.violation.events.size(), 3u) << g3.result.violation.text;
  const Explored repaired = explore_log(named("two-terms"), {}, {});
  EXPECT_EQ(repaired.result.ending, Ending::kExhausted) << repaired.result.violation.text;
}

TEST(Orders, MeetTheSameStates) {
  Configuration configuration = named("running");
  configuration.node_factory.keeps_marks = false;
  configuration.bounds.budget.duplicates = 1;
  const Explored breadth = explore_log(configuration, {}, {});
  const Explored depth = explore_log(configuration, {.order = explore::Order::kDepthFirst}, {});
  EXPECT_EQ(breadth.result.ending, Ending::kExhausted) << breadth.result.violation.text;
  EXPECT_EQ(breadth.result.states_sum, depth.result.states_sum);
  EXPECT_EQ(breadth.result.terminals_sum, depth.result.terminals_sum);
  EXPECT_LT(breadth.first_runs, breadth.result.progress.transitions);
}

}  // namespace
}  // namespace holdfast::scenarios
