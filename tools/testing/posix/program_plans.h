#pragma once

// Draws the plans of a Program.  They are those of a protocol, fitted to programs.

#include <cstdint>
#include <string_view>
#include <vector>

#include "scenarios/plan/run_plan.h"
#include "tools/testing/posix/executables.h"

namespace holdfast::posix {

// Kinds of faults that a test turns on or off together.
struct FaultGroup {
  // The name in a test file, and the words of a verdict.
  std::string_view name;
  std::string_view words;
  std::vector<sim::FaultKind> kinds = {};
};

std::vector<FaultGroup> fault_groups();

// Returns true if the program's plans may kill a child of a server.
bool kills_children(const testing::Program& program);

// A program, with the protocol that stands for it.
struct PlanSource {
  const testing::Program& program;
  const testing::Protocol& protocol;
  const PlanChoices& choices;
};

// Fits the settings of a protocol's plan to the program.
void fit_world(const PlanSource& source, scenarios::RunPlan& plan);

// Replaces the plan's faults and operations by those that its settings give.
void draw_program_items(const PlanSource& source, scenarios::RunPlan& plan);

}  // namespace holdfast::posix
