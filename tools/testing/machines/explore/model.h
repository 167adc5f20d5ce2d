#pragma once

// A user's state machine as a model for the checker.

#include "sim/explore/driver/model.h"

#include "tools/testing/machines/explore/oracle.h"
#include "tools/testing/machines/explore/setup.h"

namespace holdfast::testing::checker {

// The setup must outlive the model, and its definition must have a digest.
explore::Model model_of(const Setup& setup);

// What has happened anywhere in the search of a model that model_of() has made.
const Reached& reached_in(const explore::Model& model);

}  // namespace holdfast::testing::checker
