#pragma once

// Explains what it would mean to a user of the log if a property that the simulator checks were
// violated.

#include <string_view>

namespace holdfast::properties {

// Returns one sentence on what a client could lose if `property` is violated.  Returns an empty
// string unless the property is one of the built-in ones that properties/catalog.h lists.  Any
// other property supplies its own sentence, in PropertyInfo::impact (properties/facts/judge.h).
std::string_view impact_of(std::string_view property);

}  // namespace holdfast::properties
