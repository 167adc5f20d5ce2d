#pragma once

// The judges that a profile of faults turns off, so that reports can name them.

#include <string>
#include <string_view>
#include <vector>

#include "scenarios/plan/subject.h"

namespace holdfast::tools {

// Returns the names of the subject's properties that no judge checks in the profile of this name.
std::vector<std::string_view> judges_off(const scenarios::Subject& subject,
                                         std::string_view profile);

// The same as a line of a report, or an empty string if all judges are on.
std::string judges_off_line(const scenarios::Subject& subject, std::string_view profile);

}  // namespace holdfast::tools
