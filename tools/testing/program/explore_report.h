#pragma once

// Formats the result of a model checker's search of a user's state machine, as text and as JSON.
// The certificate is the part of the report that says what the search covered.

#include <string>
#include <vector>

#include "tools/holdfast-sim/explore/report.h"
#include "tools/testing/machines/explore/setup.h"

namespace holdfast::tools {

// The part of a certificate that only a state machine has.
Findings findings_of(const testing::checker::Setup& setup, const ExploreReport& report);

std::vector<std::string> assumptions_of(const testing::checker::Setup& setup);

// The numbered lines of the counterexample, and where the broken promise is made.
std::string story_text(const testing::checker::Setup& setup, const explore::Explored& explored);

}  // namespace holdfast::tools
