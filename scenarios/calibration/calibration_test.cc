#include <gtest/gtest.h>

#include "sim/explore/automata.h"

#include "scenarios/calibration/catalog.h"
#include "scenarios/calibration/registers.h"
#include "scenarios/calibration/specifications.h"
#include "scenarios/calibration/voting.h"

namespace holdfast::scenarios {
namespace {

class Published : public testing::TestWithParam<Calibration> {};

TEST_P(Published, FiguresAreFound) {
  const Calibration& calibration = GetParam();
  const Count count = calibration.run({});
  EXPECT_EQ(count.ending, explore::Ending::kExhausted) << count.violation;
  const Figures& found = count.figures;
  EXPECT_TRUE(agrees(calibration.expected, found))
      << found.states.value_or(0) << " states, " << found.generated.value_or(0) << " generated, "
      << found.depth.value_or(0) << " deep, " << found.traces.value_or(0) << " traces";
}

std::string calibration_name(const testing::TestParamInfo<Calibration>& info) {
  std::string name = info.param.name;
  for (char& c : name)
    if (c == '-') c = '_';
  return name;
}

// Returns all reference models except the slowest, which the test calibrate_figures checks.
std::vector<Calibration> quick_ones() {
  std::vector<Calibration> quick;
  for (const Calibration& calibration : calibrations())
    if (calibration.name != "lastzero-15") quick.push_back(calibration);
  return quick;
}

INSTANTIATE_TEST_SUITE_P(Calibration, Published, testing::ValuesIn(quick_ones()), calibration_name);

TEST(Orders, AgreeOnAllStates) {
  const RegisterSystem system = decided_register(3, 2);
  explore::Automata automata(*system.behaviour, *system.judge);
  const explore::Result breadth = search(automata, explore::Order::kBreadthFirst, {});
  const explore::Result depth = search(automata, explore::Order::kDepthFirst, {});
  EXPECT_EQ(breadth.states_sum, depth.states_sum);
  EXPECT_EQ(breadth.terminals_sum, depth.terminals_sum);
  EXPECT_EQ(breadth.progress.transitions, depth.progress.transitions);
  // The model checker ran the servers' and clients' code once for each combination of a node's
  // state and a message, and not once for each transition of the whole system.
  EXPECT_EQ(automata.executions(), 916u);
}

// With two servers that know nothing of each other, a client can write to one and then read an old
// value from the other.  The model checker must report that as a violation.
TEST(Judges, FindThatTwoCopiesAreNoRegister) {
  const RegisterSystem system = single_copy_register(2, 2);
  explore::Automata automata(*system.behaviour, *system.judge);
  const explore::Result result = search(automata, explore::Order::kBreadthFirst, {});
  ASSERT_EQ(result.ending, explore::Ending::kViolation);
  EXPECT_EQ(result.violation.text, "no order of the operations explains what clients were told");
  // The events are the Put, its answer, the Get, and its answer.
  EXPECT_EQ(result.violation.events.size(), 4u);
}

// States that differ only in the names of acceptors and values form one orbit.  The model's 599
// states fall into 77 orbits.
TEST(Symmetry, OrbitsCoverAllStates) {
  ConsensusModel model{.acceptors = 3, .values = 2, .ballots = 2, .symmetric = true};
  const std::vector<Renaming> renamings = renamings_of(model);
  EXPECT_EQ(renamings.size(), 12u);
  VotingSpace plain({.acceptors = 3, .values = 2, .ballots = 2, .symmetric = false});
  VotingSpace symmetric(model);
  EXPECT_EQ(search(plain, explore::Order::kBreadthFirst, {}).progress.states, 599u);
  EXPECT_EQ(search(symmetric, explore::Order::kDepthFirst, {}).progress.states, 77u);
}

TEST(Voting, RefusesWhatCouldGoWrong) {
  Voting voting(3);
  EXPECT_EQ(voting.raise(0, 1), std::nullopt);
  EXPECT_EQ(voting.raise(0, 1), "ballot 1 is not above 1");
  EXPECT_EQ(voting.vote(0, 0, 7), "it will not vote below ballot 1");
  // The vote in ballot 1 must be refused, because only acceptor 0 has promised that ballot so far,
  // and one acceptor of three is no quorum.
  const std::string unsafe =
      "no quorum shows that no other value can have been chosen in a lower ballot";
  EXPECT_EQ(voting.vote(0, 1, 7), unsafe);
  EXPECT_EQ(voting.raise(1, 1), std::nullopt);
  EXPECT_EQ(voting.vote(0, 1, 7), std::nullopt);
  EXPECT_EQ(voting.vote(0, 1, 7), "it has voted in that ballot");
  EXPECT_EQ(voting.vote(1, 1, 8), "acceptor 0 has voted for another value in that ballot");
  EXPECT_TRUE(voting.chosen().empty());
  EXPECT_EQ(voting.vote(1, 1, 7), std::nullopt);
  EXPECT_EQ(voting.chosen(), std::vector<Voting::Value>{7});
  // Every quorum of a higher ballot includes an acceptor that voted for the value 7, so a vote for
  // the value 8 in ballot 2 must be refused.
  EXPECT_EQ(voting.raise(2, 2), std::nullopt);
  EXPECT_EQ(voting.raise(1, 2), std::nullopt);
  EXPECT_EQ(voting.vote(2, 2, 8), unsafe);
  EXPECT_EQ(voting.ways_to_show(2, 8), 0u);
  EXPECT_EQ(voting.ways_to_show(2, 7), 1u);
  EXPECT_EQ(voting.vote(2, 2, 7), std::nullopt);
}

}  // namespace
}  // namespace holdfast::scenarios
