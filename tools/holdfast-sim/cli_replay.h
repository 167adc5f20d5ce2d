#pragma once

// The flags of the commands that take one run: replay and shrink.

#include "tools/holdfast-sim/explain/replay.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/flags.h"

namespace holdfast::tools {

void add_replay(CommandLine& line, ReplayCommand& command);
void add_shrink(CommandLine& line, ShrinkCommand& command);

}  // namespace holdfast::tools
