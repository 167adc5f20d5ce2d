#pragma once

// Parses and formats the bounds of a model checker's search: how often each kind of event may
// happen (--budget), and at which members (--where).

#include <string>

#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

// Applies one budget item, such as "elect=2", to `bounds`.  Returns an error message, or an empty
// string on success.
std::string set_budget(const std::string& text, ExploreModel& model);

// Reads "wipe=2+3": at these only.  Returns what is wrong with it, or nothing.
std::string set_where(const std::string& text, ExploreModel& model);

// Formats the budget, for example as "elect=1 append=2 crash=1".
std::string budget_text(const ExploreModel& model);

// The same budget as the value of --budget.  Faults of which it has none are listed on request.
std::string budget_setting(const ExploreModel& model,
                           const explore::Budget& budget,
                           bool lists_all_faults = false);

// The name of a user's call or request in budgets: "call:crash" if a fault has the same name.
std::string budget_name_of(const std::string& call);

// Formats the restrictions to certain members, for example as "wipe=2+3".  Returns an empty string
// if there are none.
std::string where_text(const ExploreModel& model);

// Both.
std::string bounds_text(const ExploreModel& model);

}  // namespace holdfast::tools
