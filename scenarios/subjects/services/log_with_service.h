#pragma once

// The system that holdfast-sim tests: the replicated log.  In some seeds of the default run, a
// service runs on top of the log.

#include "scenarios/plan/subject.h"

namespace holdfast::tools {

const scenarios::Subject& log_with_service();

}  // namespace holdfast::tools
