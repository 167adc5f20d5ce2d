#include "tools/holdfast-sim/explore/guard.h"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {
namespace {

// Prints the report of a crash to standard error, the only output that a death test can match.
void tell_death(const Death& death) {
  fmt::print(stderr, "{}; {}", death.violation, death.last_step);
  for (const explore::FoundEvent& found : death.events)
    fmt::print(stderr, "; {} {}", found.event.node, found.frame.value_or("none"));
}

// Imitates a hang: raises the signal once for each second that ExploreGuard lets code run.
void signal_under_guard(int signal, bool is_in_code) {
  ExploreGuard guard("running, append=1", tell_death);
  guard.activity().is_in_code = is_in_code;
  guard.activity().last_step = [] { return "member 2"; };
  guard.activity().events = [] {
    return std::vector<explore::FoundEvent>{{.event = {.node = 4}}, {.frame = "bytes"}};
  };
  for (int i = 0; i < ExploreGuard::kHangSeconds; ++i)
    std::raise(signal);
}

TEST(ExploreGuard, HandsTheEventsOfACrashToTheReport) {
  for (const int signal : {SIGABRT, SIGILL}) {
    EXPECT_EXIT(signal_under_guard(signal, true),
                ::testing::ExitedWithCode(kExitCrash),
                "no_abort: .*; member 2; 4 none; 0 bytes");
  }
}

TEST(ExploreGuard, ReportsCodeThatExitsOrSleeps) {
  const auto under_guard = [](const std::function<void()>& code) {
    ExploreGuard guard("running, append=1", tell_death);
    guard.activity().is_in_code = true;
    guard.activity().events = [] { return std::vector<explore::FoundEvent>(); };
    code();
  };
  const auto sleep_between_ticks = [] {
    while (::usleep(1000) <= 0)
      std::raise(SIGALRM);
  };
  EXPECT_EXIT(under_guard([] { std::exit(0); }), ::testing::ExitedWithCode(kExitCrash), "no_abort");
  EXPECT_EXIT(
      under_guard(sleep_between_ticks), ::testing::ExitedWithCode(kExitCrash), "blocks its");
}

TEST(ExploreGuard, CountsOnlyTheTimeOfTheExploredCode) {
  signal_under_guard(SIGVTALRM, false);
  EXPECT_EXIT(
      signal_under_guard(SIGVTALRM, true), ::testing::ExitedWithCode(kExitCrash), "no_hang: ");
}

TEST(ExploreGuard, LeavesAProcessAloneThatOutlivesIt) {
  EXPECT_EXIT(
      {
        { const ExploreGuard guard("running, append=1", tell_death); }
        std::abort();
      },
      ::testing::KilledBySignal(SIGABRT),
      "");
}

TEST(ExploreGuard, TriesCodeInAnotherProcess) {
  EXPECT_FALSE(kills_a_process([] {}));
  EXPECT_TRUE(kills_a_process([] { std::abort(); }));
}

}  // namespace
}  // namespace holdfast::tools
