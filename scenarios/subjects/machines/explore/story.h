#pragma once

// Describes a sequence of the model checker's events in terms of the user's state machine: calls
// and their results, elections, file operations and crashes.  Network messages are omitted.

#include <vector>

#include "sim/explore/driver/shorten.h"

#include "scenarios/plan/timeline.h"
#include "scenarios/subjects/machines/explore/setup.h"

namespace holdfast::testing::checker {

// Returns the timeline, with one line for each thing that happened.  The initial boots and the
// first election are omitted.
scenarios::Timeline story_of(const Setup& setup, const std::vector<explore::PlayedEvent>& events);

}  // namespace holdfast::testing::checker
