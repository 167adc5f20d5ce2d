#pragma once

// Formats the result of a model checker's search of a user's state machine, as text and as JSON.
// The certificate is the part of the report that says what the search covered.

#include <string>
#include <vector>

#include "scenarios/subjects/machines/explore/setup.h"
#include "tools/holdfast-sim/explore/report.h"

namespace holdfast::tools {

// Returns the additions to the certificate that are specific to state machines.
Findings findings_of(const testing::checker::Setup& setup, const ExploreReport& report);

std::vector<std::string> assumptions_of(const testing::checker::Setup& setup);

// Formats the counterexample as numbered lines, and says where the user's code declares the
// violated property.
std::string story_text(const testing::checker::Setup& setup, const explore::Explored& explored);

}  // namespace holdfast::tools
