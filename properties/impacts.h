#pragma once

// Explains, for each property, what its violation would mean to a user of the log.

#include <string_view>

namespace holdfast::properties {

// Returns one sentence on what a client could lose if `property` is violated.  Returns an empty
// string for a property that is not in the catalog; such a property has its sentence in
// PropertyInfo::impact.
std::string_view impact_of(std::string_view property);

}  // namespace holdfast::properties
