#pragma once

// Converts a counterexample of the model checker into the data for an HTML page
// (tools/holdfast-sim/picture/picture.h).  Each event is shown as taking one millisecond.

#include "tools/holdfast-sim/explore/report.h"
#include "tools/holdfast-sim/picture/picture.h"

namespace holdfast::tools {

// Returns the picture of the report's counterexample.  `replay` is the command line that replays
// the counterexample, or that repeats the search which found it.
Picture picture_of(const ExploreReport& report, std::string replay);

// Adds the name of the model and the violation to a picture that has only the events.
Picture with_result(Picture picture, const ExploreReport& report, std::string replay);

}  // namespace holdfast::tools
