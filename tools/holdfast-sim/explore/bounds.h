#pragma once

// Parses and formats the bounds of a model checker's search.  The budget (--budget) says how often
// each kind of event may happen, and --where says at which members.

#include <string>

#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

// Applies one item of --budget to `model.bounds`.  For example, "elect=2" allows two elections.
// Returns an error message, or an empty string on success.
std::string set_budget(const std::string& text, ExploreModel& model);

// Applies one item of --where to `model.bounds`.  For example, "wipe=2+3" allows the loss of a disk
// only at the members 2 and 3.  Returns an error message, or an empty string on success.
std::string set_where(const std::string& text, ExploreModel& model);

// Formats the budget, for example as "elect=1 append=2 crash=1".
std::string budget_text(const ExploreModel& model);

// Formats the budget as a value for the flag --budget.  Kinds of faults whose budget is 0 are
// listed only if `lists_all_faults` is true.
std::string budget_setting(const ExploreModel& model,
                           const explore::Budget& budget,
                           bool lists_all_faults = false);

// `call` is the name of a client operation of a user's state machine or protocol.  Returns the name
// that a budget uses for that operation.  This is `call` itself, unless a kind of fault has the
// same name.  The result then gets a prefix, as in "call:crash".
std::string budget_name_of(const std::string& call);

// Formats the restrictions to certain members, for example as "wipe=2+3".  Returns an empty string
// if there are none.
std::string where_text(const ExploreModel& model);

// Returns budget_text() and where_text() together.
std::string bounds_text(const ExploreModel& model);

}  // namespace holdfast::tools
