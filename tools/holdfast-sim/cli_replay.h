#pragma once

// Adds two subcommands to the command-line parser: `replay`, which repeats one simulated run, and
// `shrink`, which minimises a failing run.

#include "tools/holdfast-sim/explain/replay.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/flags.h"

namespace holdfast::tools {

void add_replay(CommandLine& line, ReplayCommand& command);
void add_shrink(CommandLine& line, ShrinkCommand& command);

}  // namespace holdfast::tools
