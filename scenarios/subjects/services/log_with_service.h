#pragma once

// The subject of holdfast-sim: the log, and in some seeds of the default run a service on it.

#include "scenarios/plan/subject.h"

namespace holdfast::tools {

const scenarios::Subject& log_with_service();

}  // namespace holdfast::tools
