// Simulations in GoogleTest and RapidCheck, and checks of histories, as in release 0.2.0.  NEVER
// EDITED.

#include <cstdlib>
#include <sstream>
#include <string>
#include <vector>

#include <holdfast/testing/gtest.h>
#include <holdfast/testing/rapidcheck.h>

#include "simulations.h"

namespace {

using namespace holdfast;
using namespace holdfast::testing;

TEST(Seeds, Pass) {
  EXPECT_TRUE(holds(simulations::list(), 3));
}

TEST(Seeds, AFailureIsWrittenAndPlayedAgain) {
  const auto stale = simulations::stale();
  const Result result = play_seeds(stale, 100);
  ASSERT_FALSE(holds(result));
  ASSERT_FALSE(result.file.empty());
  std::ostringstream printed;
  printed << result;
  EXPECT_NE(printed.str().find(result.text), std::string::npos);
  EXPECT_FALSE(play_file(stale, result.file).passed);
  ::setenv("HOLDFAST_REPLAY", result.file.c_str(), 1);
  EXPECT_FALSE(holds(stale, 1));
  ::unsetenv("HOLDFAST_REPLAY");
}

TEST(Seeds, TheEnvironmentChoosesThem) {
  ::setenv("HOLDFAST_SEED", "7001", 1);
  ::setenv("HOLDFAST_SEEDS", "1", 1);
  const Result result = play_seeds(simulations::list(), 1'000'000'000);
  ::unsetenv("HOLDFAST_SEED");
  ::unsetenv("HOLDFAST_SEEDS");
  EXPECT_TRUE(holds(result));
}

TEST(Lines, ArePlayed) {
  const std::vector<std::string> lines{"operation ask at=1s node=1 call=append key=a",
                                       "fault crash_lost at=1100ms for=50ms target=coordinator",
                                       "operation ask at=3s node=2 call=get key=a"};
  EXPECT_TRUE(holds(play_lines(simulations::list(), lines)));
  EXPECT_FALSE(play_lines(simulations::stale(), lines));
}

TEST(Lines, AreDrawnByRapidCheck) {
  const auto list = simulations::list();
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const rc::Random random(seed);
    std::vector<std::string> lines = any_lines(list)(random, 10).value();
    lines.push_back(any_call(list)(random, 10).value());
    lines.push_back(any_fault(list)(random, 10).value());
    EXPECT_TRUE(holds(play_lines(list, lines)));
    EXPECT_EQ(any_number(3, 4)(random, 10).value(), 3);
  }
}

TEST(Histories, AreReadWrittenAndJudged) {
  const tl::expected<History, std::string> history = parse_history(
      "# number name role key member called returned outcome input output\n"
      "1 put write a 2 1000 1450 ok \"<1>\" \"\"\n"
      "2 put write a 2 1200 - unknown \"<2>\" \"\"\n"
      "3 get read a 1 1500 1700 ok \"\" \"<1>\"\n"
      "4 save other \"\" 0 1800 1900 failed \"\" \"\\x00\"\n");
  ASSERT_TRUE(history.has_value()) << history.error();
  const Call& read = history->at(2);
  EXPECT_TRUE(read.name == "get" && read.role == Role::kRead && read.key == "a");
  EXPECT_TRUE(read.member == NodeId{1} && read.output == "<1>");
  EXPECT_TRUE(history->at(0).role == Role::kWrite && history->at(3).role == Role::kOther);
  EXPECT_EQ(to_text(parse_history(to_text(*history)).value()), to_text(*history));
  EXPECT_EQ(in_quotes("a\"b"), "\"a\\\"b\"");
  EXPECT_FALSE(parse_history("1 put").has_value());

  const Model model = register_model;
  EXPECT_FALSE(linearizable(model).find(*history).has_value());
  const Sightings twice = [](const Call&, const Call&) -> std::size_t { return 2; };
  const std::optional<Objection> objection = exactly_once(twice).find(*history);
  EXPECT_TRUE(objection && !objection->text.empty() && !objection->calls.empty());
}

TEST(Definitions, AreOpenToAdapters) {
  const auto list = simulations::list();
  const Definition& definition = list;
  EXPECT_EQ(AnySimulation(list).definition().name, "list");
  const CallKind& first = definition.calls.at(0);
  EXPECT_TRUE(first.name == "append" && first.role == Role::kWrite && first.to == To::kCoordinator);
  EXPECT_EQ(definition.keys, std::vector<std::string>{"a"});
  EXPECT_EQ(definition.without, std::vector<Faults>{Faults::kWipes});
  EXPECT_EQ(definition.checks.at(0).name, "exactly_once");
  EXPECT_EQ(definition.invariants.at(0).find(std::vector<Instance>()), "");
}

}  // namespace
