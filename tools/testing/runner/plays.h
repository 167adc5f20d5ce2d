#pragma once

// Functions that run the simulation of a user's service or state machine from a unit test
// (docs/test/property-tests.md).  Each run is played (executed) in a separate process, so a crash
// or a hang of the user's code is reported as an ordinary failure.

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>
#include <vector>

#include "scenarios/subjects/definition/definition.h"

namespace holdfast::testing {

struct Result {
  bool passed = false;
  // After a failure: the violated property, the timeline of the run, and how to replay it.
  // Otherwise a summary of what was played.
  std::string text;
  // The path of the file that replays the failure, or empty if none was written.  It is a plan
  // file, which stores the settings, faults and calls of a run, or a schedule of the model checker.
  std::string file = {};
  // True if play_file() or play_lines() has not passed only because its run is undecided.
  bool is_undecided = false;

  explicit operator bool() const { return passed; }
};

std::ostream& operator<<(std::ostream& out, const Result& result);

// Plays the seeds from 1 to `seeds` on all processor cores, and plays every twentieth seed twice to
// check determinism.  The first failure is minimised, and saved in the folder holdfast-failures as
// a plan file and an HTML page.  As with the command `run`, the result also fails if too many seeds
// are undecided, or if a kind of call never succeeded.
//
// Environment variables override this: HOLDFAST_SEEDS sets the number of seeds, HOLDFAST_SEED sets
// the first seed, and HOLDFAST_REPLAY names a file of this simulation for play_file() instead.
Result play_seeds(const Definition& simulation, std::uint64_t seeds);

// Like play_seeds(), but `lines_of` gives the calls and faults of each seed, as for play_lines().
// Users call it through play_cases() of <holdfast/testing/rapidcheck.h>.
Result play_drawn(const Definition& simulation,
                  const std::function<std::vector<std::string>(std::uint64_t seed)>& lines_of,
                  std::uint64_t cases);

// Searches every schedule with the model checker, and passes only if the search is complete.
// `flags` are those of the command `explore`, separated by spaces, such as
// "--budget buy=2,crash=1".  The schedule of a violation is saved in holdfast-failures.
// HOLDFAST_REPLAY applies here too.
Result play_schedules(const Definition& simulation, const std::string& flags = "");

// Replays a plan file or a schedule that was saved for a failure.
Result play_file(const Definition& simulation, const std::string& path);

// Plays the given calls and faults on three members.  The lines have the format of a plan file:
//
//   operation ask at=1s node=1 call=append key=a
//   fault crash_lost at=1100ms for=50ms target=coordinator
//
// The first line sends the call `append` to member 1.  The second crashes the leader for 50 ms,
// with the loss of its unsynced writes.  Writes with the same `client=N` come from one client.
// If a line upgrades a machine of a service, all machines begin with the class of upgrades_from().
//
// A failure is saved as a plan file that is named after the violated property.  So when RapidCheck
// shrinks the lines, that file ends up with the smallest case.
Result play_lines(const Definition& simulation, const std::vector<std::string>& lines);

}  // namespace holdfast::testing
