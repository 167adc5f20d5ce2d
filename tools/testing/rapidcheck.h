#pragma once

// RapidCheck generators for the simulation of a user's state machine.  With them, RapidCheck
// generates and shrinks the calls and faults of a run:
//
//   RC_GTEST_PROP(Store, KeepsItsPromises, ()) {
//     const Result result = play_lines(simulation, *any_lines(simulation));
//     RC_PRE(!result.is_undecided);
//     if (!result) RC_FAIL(result.text);
//   }
//
// play_lines() (tools/testing/runner/plays.h) runs a simulation with the given calls and faults,
// each of which is one line of text.

#include <algorithm>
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

inline rc::Gen<std::vector<std::string>> any_lines(const Definition& simulation) {
  return rc::gen::container<std::vector<std::string>>(
      rc::gen::weightedOneOf<std::string>({{4, any_call(simulation)}, {1, any_fault(simulation)}}));
}

}  // namespace holdfast::testing
