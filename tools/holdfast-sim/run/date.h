#pragma once

// Calendar dates for the ledger of `soak` and for the expiry of quarantine entries.

#include <string>
#include <string_view>

namespace holdfast::tools {

// Returns the current date in UTC, such as "2026-11-22".  Dates in this format can be compared as
// strings.
std::string today();

// Returns true if `text` is a valid calendar date in the format YYYY-MM-DD.
bool is_date(std::string_view text);

}  // namespace holdfast::tools
