#pragma once

// Implements `replay --break-at EVENT`, which stops a simulated run in a debugger at the code that
// records the given event.  The stacks of all fibers of the node can then be inspected.
//
// The program starts gdb on itself with the same command line.  Under the debugger, the program
// executes the run in its own process instead of in a worker process.  At the event it calls
// holdfast_sim_break(), a function that exists for the debugger to stop in.  gdb loads the script
// tools/holdfast-sim/explain/in_gdb.py, which sets a breakpoint on that function and can show the
// stacks of suspended fibers.

#include <cstdint>
#include <string>

#include "tools/holdfast-sim/base/trail.h"

namespace holdfast::scenarios {
class Cluster;
}

namespace holdfast::tools {

// An observer that stops this process in its debugger at the protocol event
// (protocol/model/events.h) with a given number.
class BreakPoint final : public EventWatcher {
 public:
  // `plan` must outlive this object.
  BreakPoint(std::uint64_t event, const scenarios::RunPlan& plan) : event_(event), plan_(plan) {}

  ~BreakPoint() override;

  // Call this before the first event.  `cluster` must outlive this object.
  void attach(scenarios::Cluster& cluster);

  void on_event(const sim::TraceEvent& event) override;

  // Call this after the run.  Returns an error message if the run never reached the event,
  // otherwise an empty string.
  std::string problem() const;

 private:
  std::uint64_t event_;
  const scenarios::RunPlan& plan_;
  std::uint64_t last_ = 0;
};

// Replaces this process with gdb, running the same command line.  On a terminal, gdb gives the user
// a prompt.  Otherwise gdb prints the state at the event and exits.  This function returns only if
// gdb cannot be started, with a message that says why and what to do.
std::string become_debugger();

}  // namespace holdfast::tools
