#pragma once

// The setting `numbering` of the model checker.  The calls of one kind have serial numbers, from
// which their inputs and random choices follow.  Normally the calls begin in the order of their
// numbers.  `append=2+1` reverses that for two calls of `append`, and `all` tries every order.

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

ModelSetting numbering_setting();

// Returns one search for each numbering that `given` asks for.  In this function and the next, the
// kinds of operations from `first_call` on are calls.
std::vector<ModelSettings> searches_by_numbering(const Explorable& subject,
                                                 const ModelSettings& given,
                                                 std::size_t first_call);

using Renumbering = std::function<explore::Operation(explore::Operation)>;

// Reads the setting, and adds it to the model's settings and assumptions.  Requires: the model has
// its operations and its budget.
tl::expected<Renumbering, std::string> apply_numbering(const ModelSettings& settings,
                                                       ExploreModel& model,
                                                       std::size_t first_call);

}  // namespace holdfast::tools
