#pragma once

// Why a broken property matters to somebody who only uses the log.

#include <string_view>

namespace holdfast::properties {

// What a client could lose, in one sentence.  Empty if the catalog has no such property: a judge
// from elsewhere has its sentence in PropertyInfo::impact.
std::string_view impact_of(std::string_view property);

}  // namespace holdfast::properties
