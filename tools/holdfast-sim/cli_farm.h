#pragma once

// Adds three subcommands to the command-line parser.  `soak` runs simulations with new seeds for a
// long time, `sweep` runs one part of a range of seeds that is divided among machines, and `merge`
// adds up the results of those parts.

#include "tools/holdfast-sim/farm/merge.h"
#include "tools/holdfast-sim/farm/sweep.h"
#include "tools/holdfast-sim/flags.h"
#include "tools/holdfast-sim/run/soak.h"

namespace holdfast::tools {

void add_soak(CommandLine& line, SoakCommand& command);
void add_sweep(CommandLine& line, SweepCommand& command);
void add_merge(CommandLine& line, MergeCommand& command);

}  // namespace holdfast::tools
