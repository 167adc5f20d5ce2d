#pragma once

// An earlier release as a subject of the `explore` command: three members that change between that
// release and today's code.

#include <memory>

#include "scenarios/releases/release.h"
#include "tools/holdfast-sim/explore/command.h"

namespace holdfast::tools {

// The release must outlive the result.
std::shared_ptr<const Explorable> explorable_release(const scenarios::Release& release);

}  // namespace holdfast::tools
