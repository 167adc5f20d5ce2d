#pragma once

// holdfast-upgrades explore: every schedule of three members that change their releases.

#include <memory>
#include <span>
#include <string>

#include "scenarios/releases/release.h"

namespace holdfast::tools {

// `words` follow the command's name.  Returns the exit code.  Requires: there is a release.
int explore_upgrades(std::span<const std::unique_ptr<scenarios::Release>> releases,
                     std::span<const std::string> words);

}  // namespace holdfast::tools
