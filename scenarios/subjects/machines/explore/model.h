#pragma once

// Turns a user's state machine into a model that the model checker can search.

#include "sim/explore/driver/model.h"

#include "scenarios/subjects/machines/explore/oracle.h"
#include "scenarios/subjects/machines/explore/setup.h"

namespace holdfast::testing::checker {

// Builds the model.  `setup` must outlive it.  Requires: the user has set the function that returns
// the state of the state machine (Simulation::digest()).
explore::Model model_of(const Setup& setup);

// Returns the coverage statistics of the search so far, such as which calls have succeeded.
// Requires: `model` was returned by model_of().
const Reached& reached_in(const explore::Model& model);

}  // namespace holdfast::testing::checker
