#pragma once

// A schedule in the user's terms: calls and answers, elections, files, crashes.  Frames are left
// out.

#include <cstddef>
#include <string>
#include <vector>

#include "sim/explore/driver/shorten.h"

#include "tools/testing/machines/explore/setup.h"

namespace holdfast::scenarios::guest {

// A line for each thing that happened.  The first boots and the first election are not told.
std::vector<std::string> story_of(const Setup& setup, const std::vector<explore::Happened>& events);

}  // namespace holdfast::scenarios::guest
