#pragma once

// Writes the plan file of a failed simulated run.  The file stores the plan (the settings, faults
// and operations of one run) and everything else that this build or another build needs to replay
// the run and to compare the result.

#include <string>
#include <string_view>

#include "protocol/fiber/stack_pool.h"

#include "scenarios/plan/plan_file.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// Runs `plan` again up to its first violation of a property, and stores the run's trail (one hash
// byte per protocol event, see trail.h) in `record`.  Requires: the run does not crash the process.
void add_trail(SeedRecord& record, const scenarios::RunPlan& plan, StackPool& stacks);

// Writes the plan file to `path`.  The comment at the top of the file describes the violation and
// ends with the text `about`.  Returns an error message, or an empty string on success.
std::string write_plan_file(const std::string& path,
                            const scenarios::RunPlan& plan,
                            const SeedRecord& record,
                            std::string_view about);

// Returns a line that says whether the replayed run `record` failed in the same way as the
// `recorded` run.  Returns an empty string if `recorded` names no violated property.
std::string compared_with(const scenarios::Recording& recorded, const SeedRecord& record);

}  // namespace holdfast::tools
