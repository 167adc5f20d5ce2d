// The model checker found safety bugs ("gaps") in the rules of the replicated log of Apache Mesos.
// These tests replay the sequences of events that show them.  Each must end in a violation under
// the rules of Mesos and in none under holdfast's, in the model checker and in the simulator.

#include <algorithm>
#include <filesystem>
#include <functional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "scenarios/explore/trial.h"
#include "tools/holdfast-sim/explore/schedule.h"

namespace holdfast::tools {
namespace {

using scenarios::Explored;

struct Replayed {
  Explored explored;
  scenarios::ReplayVerdict tried;
};

Replayed played(const LoadedSchedule& schedule, bool repaired) {
  const ExploreModel& model = *schedule.model;
  scenarios::Configuration configuration =
      *std::ranges::find(scenarios::configurations(), model.name, &scenarios::Configuration::name);
  configuration.bounds = model.bounds;
  configuration.node_factory.keeps_marks = model.schedule_settings.at("marks") == "on";
  if (repaired) configuration.node_factory.compat = {};
  const scenarios::ExploreOptions options{.terms = model.terms, .reductions = model.reductions};
  Explored explored = scenarios::play_events(configuration, options, schedule.events);
  scenarios::ReplayVerdict tried =
      scenarios::try_events(configuration, options, explore::events_of(explored.counterexample));
  return {.explored = std::move(explored), .tried = std::move(tried)};
}

// Calls `visit` with each schedule (a saved sequence of events for the model checker) in `folder`,
// and returns the number of schedules.
std::size_t for_each_schedule(
    const char* folder,
    const std::function<void(const std::string& path, const LoadedSchedule&)>& visit) {
  std::size_t files = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    const auto loaded = load_schedule({explorable_log()}, entry.path().string());
    EXPECT_TRUE(loaded) << loaded.error();
    if (loaded) visit(entry.path().string(), *loaded);
    ++files;
  }
  return files;
}

TEST(Gaps, ArePlayedAndClosed) {
  const auto check = [](const std::string& path, const LoadedSchedule& loaded) {
    const std::size_t events = loaded.events.size();
    const auto [wrong, judged] = played(loaded, false);
    EXPECT_TRUE(wrong.confirmed.starts_with("voting: ")) << path << ": " << wrong.confirmed;
    EXPECT_EQ(wrong.counterexample.size(), events) << path;
    // The simulator's checks must find a violation too, when the same events are replayed on
    // members that store their data in LevelDB.
    ASSERT_FALSE(judged.violations.empty()) << path;
    // The violation is expected from the check `voting`.  The check `monotonic` is accepted too,
    // because it may report earlier that a member has voted in a ballot below its promise.
    const std::string& first = judged.violations.front();
    EXPECT_TRUE(first.starts_with("voting: ") || first.starts_with("monotonic: ")) << first;
    EXPECT_EQ(judged.wrong_after, events) << path;
    EXPECT_EQ(judged.problem, "") << path;
    const auto [repaired, clean] = played(loaded, true);
    EXPECT_EQ(repaired.confirmed, "") << path;
    EXPECT_TRUE(clean.violations.empty()) << path << ": " << clean.violations.front();
    EXPECT_EQ(clean.problem, "") << path;
  };
  EXPECT_EQ(for_each_schedule(HOLDFAST_GAPS_DIR, check), 4u);
}

// Each of these sequences of events exposes a bug that was planted on purpose (properties/mutants).
// Without the planted bug, it must cause no violation.
TEST(Gaps, OfMutantsAreClosed) {
  const auto check = [](const std::string& path, const LoadedSchedule& loaded) {
    const auto [repaired, judged] = played(loaded, true);
    // The events were recorded with a planted bug.  Without it, the later ones may be impossible,
    // so only more than half of them have to be replayed.
    EXPECT_GT(repaired.counterexample.size(), loaded.events.size() / 2) << path;
    EXPECT_EQ(repaired.confirmed, "") << path;
    EXPECT_TRUE(judged.violations.empty()) << path << ": " << judged.violations.front();
    EXPECT_EQ(judged.problem, "") << path;
  };
  EXPECT_EQ(for_each_schedule(HOLDFAST_MUTANTS_SCHEDULES_DIR, check), 4u);
}

}  // namespace
}  // namespace holdfast::tools
