#pragma once

// Lets the model checker's command `explore` search a cluster of three members that are upgraded
// and downgraded between an earlier release and the current code.

#include <memory>

#include "scenarios/releases/release.h"
#include "tools/holdfast-sim/explore/command.h"

namespace holdfast::tools {

// The release must outlive the result.
std::shared_ptr<const Explorable> explorable_release(const scenarios::Release& release);

}  // namespace holdfast::tools
