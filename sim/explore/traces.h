#pragma once

// Two independent ways to count the traces of a concurrent Program (program.h).  A trace is a class
// of runs that differ only in the order of independent steps.

#include <bitset>
#include <cstdint>
#include <functional>
#include <vector>

#include "sim/explore/program.h"
#include "sim/explore/state_space.h"

namespace holdfast::explore {

// The maximum number of steps in a run.
constexpr std::size_t kMostSteps = 128;

// A set of steps of a run, by index.
using Steps = std::bitset<kMostSteps>;

// One step of a run.
struct Taken {
  Process process;
  Access access;
  Steps before;  // The earlier steps on which this one depends, directly or indirectly.
};

// Returns the steps of `run` on which `next` would depend if it were taken now.
Steps steps_before(const std::vector<Taken>& run, const Ready& next);

struct TraceCount {
  std::uint64_t traces = 0;
  // The number of runs that were abandoned because they could only repeat a trace already counted.
  std::uint64_t blocked = 0;
  std::uint64_t steps = 0;  // The total number of steps taken.
  bool stopped = false;     // True if the count was stopped before it was complete.
};

// Counts traces with a stateless search that completes one run per trace, using source sets and
// sleep sets (Abdulla, Aronsson, Jonsson and Sagonas, "Source Sets: A Foundation for Optimal
// Dynamic Partial Order Reduction", JACM 2017, algorithm 1).  `go_on` is called after every 4,096
// runs, and returning false stops the count.
TraceCount count_traces(const Program& program,
                        const std::function<bool(const TraceCount&)>& go_on);

// A state space whose states are the prefixes of traces, each represented by its lexicographically
// smallest run.  The states without successors are the complete traces.  It uses no reductions, and
// is slow.
class TraceSpace : public StateSpace {
 public:
  // `program` must outlive this object.
  explicit TraceSpace(const Program& program) : program_(program) {}

  void initial(Transitions& out) override;
  void successors(Words state, Transitions& out) override;

 private:
  const Program& program_;
};

}  // namespace holdfast::explore
