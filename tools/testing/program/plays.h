#pragma once

// Runs of a simulation, for test frameworks.  Each is played in a process of its own, so a state
// machine that crashes or hangs fails like any other.

#include <cstdint>
#include <iosfwd>
#include <string>
#include <vector>

#include "tools/testing/definition/definition.h"

namespace holdfast::testing {

struct Result {
  bool passed = false;
  // The broken promise, the story and how to replay it; or what was played.
  std::string text;
  // Where the failing run was written; empty: nowhere.
  std::string file = {};

  explicit operator bool() const { return passed; }
};

std::ostream& operator<<(std::ostream& out, const Result& result);

// Plays the seeds from 1 to `seeds` on all cores, every twentieth of them twice.  The first failure
// is shrunk, and written to the folder holdfast-failures as a file and a page.
//
// The environment can change that: HOLDFAST_SEEDS is how many seeds are played, HOLDFAST_SEED the
// first one, and HOLDFAST_REPLAY a file of this simulation to play instead.
Result play_seeds(const Definition& simulation, std::uint64_t seeds);

// Plays a file that a failure has written.
Result play_file(const Definition& simulation, const std::string& path);

// Plays lines such as that file has, on three members:
//
//   operation ask at=1s node=1 call=append key=a
//   fault crash_lost at=1100ms for=50ms target=coordinator
Result play_lines(const Definition& simulation, const std::vector<std::string>& lines);

}  // namespace holdfast::testing
