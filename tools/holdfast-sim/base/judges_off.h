#pragma once

// A fault profile or a user's test can turn off checks ("judges") and other parts of a test.  These
// functions list what is off, so that a report can say what was not tested.

#include <string>
#include <string_view>
#include <vector>

#include "scenarios/plan/subject.h"

namespace holdfast::tools {

// Returns the names of the subject's properties that no judge checks in the profile of this name.
std::vector<std::string_view> judges_off(const scenarios::Subject& subject,
                                         std::string_view profile);

// Returns the line of a verdict that names what a user's test has turned off (Subject::left_out),
// or an empty string if that is nothing.
std::string left_out_line(const std::vector<std::string>& left_out);

// Returns a line that names the judges which are off, if there are any, and then left_out_line().
std::string left_out_text(const scenarios::Subject& subject, std::string_view profile);

}  // namespace holdfast::tools
