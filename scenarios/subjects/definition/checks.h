#pragma once

// Ready-made checks for the history of calls to a user's state machine (history.h).  Each check
// examines the reads and writes of every key separately.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "scenarios/subjects/definition/history.h"

namespace holdfast::testing {

// The sequential specification of one key.  It applies a call to `value`, which is initially empty,
// and returns the output that the call must have.  A read must not change `value`.
using Model = std::function<std::string(std::string& value, const Call& call)>;

// Two ready-made models.  In register_model a write replaces the value with its input, and in
// list_model a write appends its input to the value.  In both, a write has no output and a read
// returns the value.
std::string register_model(std::string& value, const Call& call);
std::string list_model(std::string& value, const Call& call);

// Checks that every call appears to take effect at one instant between its start and its end, with
// the output that `model` gives.  A write with an unknown outcome may take effect at any time after
// its start, or never.  If there are too many possible orders to try, the check is undecided
// (Objection::is_undecided).  With the two models above, the check needs to try far fewer orders
// than with any other model.
Check linearizable(Model model);

// A function that counts how many times the effect of `write` appears in the output of `read`.
using Sightings = std::function<std::size_t(const Call& write, const Call& read)>;

// Counts how many times the input of `write` occurs in the output of `read`.  This suits state
// machines that behave like list_model.
std::size_t occurrences(const Call& write, const Call& read);

// Checks that no read shows a write twice, and that no read shows a write that failed.
Check exactly_once(Sightings sightings = occurrences);

// Checks that every read shows all writes that were acknowledged before the read began.  Here and
// in exactly_once(), a read shows a write as many times as `sightings` returns.
Check nothing_lost(Sightings sightings = occurrences);

}  // namespace holdfast::testing
