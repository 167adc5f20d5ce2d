#pragma once

// RapidCheck generators of the calls and faults in a run of a user's service or state machine
// (docs/test/property-tests.md):
//
//   TEST(Store, SurvivesGeneratedCases) {
//     EXPECT_TRUE(holds(play_cases(simulation, any_lines(simulation), 100)));
//   }
//
// Each call or fault is one line of text, as for play_lines() (tools/testing/runner/plays.h).

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <rapidcheck.h>

#include "tools/testing/simulation.h"

namespace holdfast::testing {

// Generates a number from `begin` up to but excluding `end`, regardless of RapidCheck's size
// parameter.  The number shrinks towards `begin`.
inline rc::Gen<int> any_number(int begin, int end) {
  return rc::gen::resize(rc::kNominalSize, rc::gen::inRange(begin, end));
}

// Generates one of the simulation's calls, as a line for play_lines().
inline rc::Gen<std::string> any_call(const Definition& simulation) {
  std::vector<std::string> calls;
  for (const CallKind& kind : simulation.calls) {
    for (const std::string& key : simulation.keys) {
      calls.push_back("call=" + kind.name + (kind.role == Role::kOther ? "" : " key=" + key) +
                      (kind.role == Role::kWrite ? " client=1" : ""));
    }
  }
  return rc::gen::apply(
      [](const std::string& call, int at, int member, int arg) {
        return "operation ask at=" + std::to_string(at) + "ms node=" + std::to_string(member) +
               " " + call + " arg=" + std::to_string(arg);
      },
      rc::gen::elementOf(calls),
      any_number(400, 2000),
      any_number(1, 4),
      any_number(1, 1000));
}

// Generates a fault of one member, as a line for play_lines().  If the simulation excludes all such
// faults with without(), generates a call instead.
inline rc::Gen<std::string> any_fault(const Definition& simulation) {
  std::vector<std::string> kinds;
  const auto add = [&](Faults faults, const char* kind) {
    if (std::ranges::count(simulation.without, faults) == 0) kinds.emplace_back(kind);
  };
  add(Faults::kCrashes, "crash_lost");
  add(Faults::kCrashes, "crash_prefix");
  add(Faults::kCrashes, "restart");
  add(Faults::kNetwork, "isolate");
  add(Faults::kPauses, "pause");
  add(Faults::kDiskErrors, "disk_stall");
  add(Faults::kWipes, "wipe");
  if (kinds.empty()) return any_call(simulation);
  return rc::gen::apply(
      [](const std::string& kind, int at, int lasts, int member) {
        return "fault " + kind + " at=" + std::to_string(at) + "ms for=" + std::to_string(lasts) +
               "ms target=" + std::to_string(member);
      },
      rc::gen::elementOf(kinds),
      any_number(400, 2000),
      any_number(1, 600),
      any_number(1, 4));
}

// Generates the lines that roll a service out to its three members, and then finish the upgrade.
inline rc::Gen<std::vector<std::string>> any_roll() {
  return rc::gen::map(any_number(600, 1400), [](int begin) {
    const auto line = [begin](const std::string& call, int step, int member) {
      return "operation ask at=" + std::to_string(begin + 150 * step) +
             "ms node=" + std::to_string(member) + " call=" + call;
    };
    return std::vector{line("holdfast_upgrade", 0, 1),
                       line("holdfast_upgrade", 1, 2),
                       line("holdfast_upgrade", 2, 3),
                       line("holdfast_finish", 4, 1)};
  });
}

// Generates calls and faults.  For a service with upgrades_from(), half of the cases also have a
// rolling upgrade (any_roll()).
inline rc::Gen<std::vector<std::string>> any_lines(const Definition& simulation) {
  using Lines = std::vector<std::string>;
  auto lines = rc::gen::container<Lines>(
      rc::gen::weightedOneOf<std::string>({{4, any_call(simulation)}, {1, any_fault(simulation)}}));
  if (!simulation.service || !simulation.service->earlier) return lines;
  const auto joined = [](Lines first, const Lines& second) {
    first.insert(first.end(), second.begin(), second.end());
    return first;
  };
  return rc::gen::oneOf(lines, rc::gen::apply(joined, any_roll(), lines));
}

// Plays `cases` values of the generator, each from a seed of its own, as play_seeds() plays seeds.
// The simulator shrinks a failure, because it knows what the lines mean.
inline Result play_cases(const Definition& simulation,
                         const rc::Gen<std::vector<std::string>>& lines,
                         std::uint64_t cases) {
  const auto lines_of = [&lines](std::uint64_t seed) {
    return lines(rc::Random(seed), rc::kNominalSize).value();
  };
  return play_drawn(simulation, lines_of, cases);
}

}  // namespace holdfast::testing
