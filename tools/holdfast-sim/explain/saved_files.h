#pragma once

// Copies the files of simulated machines to a real folder, for `replay --save-files`.

#include <string>

#include "scenarios/plan/run_plan.h"

namespace holdfast::sim {
class World;
}

namespace holdfast::tools {

// Returns why the files cannot be saved in `folder`, or an empty string.  The folder must be new or
// empty, so that no real file is replaced, and no link leads out of it.
std::string problem_with_folder(const std::string& folder);

// Writes the files of machine N into the subfolder `nodeN`, as its next start would find them.
// Returns an error message, or an empty string.  Requires: the run has ended.
std::string save_files(sim::World& world,
                       const scenarios::RunPlan& plan,
                       const std::string& folder);

}  // namespace holdfast::tools
