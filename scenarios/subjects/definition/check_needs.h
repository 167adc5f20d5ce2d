#pragma once

// Finds the checks of a test that could never object, because the test lacks a kind of call.

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/subjects/definition/history.h"

namespace holdfast::testing {

// Returns a sentence about the first role that `check` needs and that none of `kinds` has, or an
// empty string.
template <typename Kind>
std::string unmet_need(const Check& check, const std::vector<Kind>& kinds) {
  for (const Role role : check.needs) {
    if (std::ranges::count(kinds, role, &Kind::role) > 0) continue;
    const std::string name = role == Role::kWrite  ? "the role \"write\""
                             : role == Role::kRead ? "the role \"read\""
                                                   : "the role \"other\"";
    return "the check '" + check.name + "' examines nothing, because no call has " + name;
  }
  return "";
}

}  // namespace holdfast::testing
