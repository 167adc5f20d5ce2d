#pragma once

// Calls the conditions and checks of a user's test.  An exception in one of them is a mistake of
// the test, so it becomes an objection that says where in the test's source the condition was
// added.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/subjects/definition/definition.h"

namespace holdfast::testing {

// Calls `code`.  Returns the message of its exception, if it throws one other than Cancelled.
std::optional<std::string> thrown_by(const std::function<void()>& code);

// Calls `condition`, which the test has added at `site`.  Returns an objection if it throws, and
// otherwise an empty string.
std::string exception_in(Site site, const std::function<void()>& condition);

// Returns an empty string if the condition holds.
std::string evaluate(const Invariant& condition, const std::vector<Instance>& instances);

std::optional<Objection> evaluate(const Check& check, const History& history);

}  // namespace holdfast::testing
