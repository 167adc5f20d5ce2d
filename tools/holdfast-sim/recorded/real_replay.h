#pragma once

// Replays a recording of a real holdfastd process (real/record/recording.h).

#include "tools/holdfast-sim/explain/replay.h"

namespace holdfast::tools {

// Returns the exit code: 0 if the replay matches the recording, 2 if the recording cannot be read,
// 13 if the replay differs, and 128 plus the signal's number if it was interrupted.  Requires:
// command.what is the path of a recording.
int replay_recording_command(const ReplayCommand& command);

}  // namespace holdfast::tools
