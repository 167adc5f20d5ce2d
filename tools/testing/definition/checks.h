#pragma once

// Ready checks on histories.  Each looks at the reads and writes of one key at a time.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "tools/testing/definition/history.h"

namespace holdfast::testing {

// One key on one machine without faults: applies a call to `value`, which is empty at first, and
// returns the output that the call must have.  A read leaves `value` as it is.
using Model = std::function<std::string(std::string& value, const Call& call)>;

// A write sets the value to its input, or appends its input to it, and has no output.  A read
// returns the value.
std::string register_model(std::string& value, const Call& call);
std::string list_model(std::string& value, const Call& call);

// Every call seems to happen at one instant between its beginning and its end, as `model` says.  A
// write with an unknown outcome may happen at any later time, or never.  If there are too many
// orders to try, it objects that it cannot decide; the two models above need by far the fewest.
Check linearizable(Model model);

// How often the effect of `write` shows in what `read` returned.
using Sightings = std::function<std::size_t(const Call& write, const Call& read)>;

// How often the input of `write` occurs in the output of `read`; right for lists.
std::size_t occurrences(const Call& write, const Call& read);

// No read shows a write twice, or one that failed.
Check exactly_once(Sightings sightings = occurrences);

// Every read shows the writes that were acknowledged before it began.
Check nothing_lost(Sightings sightings = occurrences);

}  // namespace holdfast::testing
