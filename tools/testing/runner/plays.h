#pragma once

// Functions that run the simulation of a user's state machine from a unit test.  Each run is played
// (executed) in a separate process, so a crash or a hang of the state machine is reported as an
// ordinary failure.

#include <cstdint>
#include <iosfwd>
#include <string>
#include <vector>

#include "tools/testing/definition/definition.h"

namespace holdfast::testing {

struct Result {
  bool passed = false;
  // After a failure: the violated property, the timeline of the run, and how to replay it.
  // Otherwise a summary of what was played.
  std::string text;
  // The path of the plan file that was written for the failing run.  A plan file stores the
  // settings, faults and calls of a run, so that the run can be replayed.  Empty if none was
  // written.
  std::string file = {};
  // True if play_file() or play_lines() has not passed only because its run is undecided.
  bool is_undecided = false;

  explicit operator bool() const { return passed; }
};

std::ostream& operator<<(std::ostream& out, const Result& result);

// Plays the seeds from 1 to `seeds` on all processor cores, and plays every twentieth seed twice to
// check determinism.  The first failure is minimised, and saved in the folder holdfast-failures as
// a plan file and an HTML page.  The result also fails if more than half of the seeds are
// undecided, or if a kind of call never succeeded in 20 or more seeds.
//
// Environment variables override this: HOLDFAST_SEEDS sets the number of seeds, HOLDFAST_SEED sets
// the first seed, and HOLDFAST_REPLAY names a plan file of this simulation to play instead.
Result play_seeds(const Definition& simulation, std::uint64_t seeds);

// Replays a plan file that was saved for a failure.
Result play_file(const Definition& simulation, const std::string& path);

// Plays the given calls and faults on three members.  The lines have the format of a plan file:
//
//   operation ask at=1s node=1 call=append key=a
//   fault crash_lost at=1100ms for=50ms target=coordinator
//
// The first line sends the call `append` to member 1.  The second crashes the leader for 50 ms,
// with the loss of its unsynced writes.  Writes with the same `client=N` come from one client.
Result play_lines(const Definition& simulation, const std::vector<std::string>& lines);

}  // namespace holdfast::testing
