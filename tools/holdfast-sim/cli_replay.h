#pragma once

// Adds the subcommands that work on a single run, `replay` and `shrink`, to the command-line
// parser.

#include "tools/holdfast-sim/explain/replay.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/flags.h"

namespace holdfast::tools {

void add_replay(CommandLine& line, ReplayCommand& command);
void add_shrink(CommandLine& line, ShrinkCommand& command);

}  // namespace holdfast::tools
