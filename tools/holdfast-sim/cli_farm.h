#pragma once

// Adds three subcommands for large numbers of seeds to the command-line parser: `soak` and `sweep`,
// which play seeds, and `merge`, which adds up the results of sweeps.

#include "tools/holdfast-sim/farm/merge.h"
#include "tools/holdfast-sim/farm/sweep.h"
#include "tools/holdfast-sim/flags.h"
#include "tools/holdfast-sim/run/soak.h"

namespace holdfast::tools {

void add_soak(CommandLine& line, SoakCommand& command);
void add_sweep(CommandLine& line, SweepCommand& command);
void add_merge(CommandLine& line, MergeCommand& command);

}  // namespace holdfast::tools
