#pragma once

// Calendar dates, for the records that the command `soak` keeps of its runs (ledger.h) and for the
// expiry of entries in the list of tolerated failures (quarantine.h).

#include <string>
#include <string_view>

namespace holdfast::tools {

// Returns the current date in UTC, such as "2026-11-22".  Dates in this format can be compared as
// strings.
std::string today();

// Returns true if `text` is a valid calendar date in the format YYYY-MM-DD.
bool is_date(std::string_view text);

}  // namespace holdfast::tools
