#pragma once

// Runs the model checker on a user's protocol.  It tries every order of network messages, durable
// writes, client requests and faults within Protocol::bounds.

#include <functional>
#include <string_view>
#include <vector>

#include "sim/explore/driver/exploration.h"

#include "scenarios/subjects/protocols/process_adapter.h"
#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::testing::user {

// A violation that begins with this prefix is not a bug: a check could not decide.
inline constexpr std::string_view kUndecidedPrefix = "undecided: ";

// Changes the serial number of an operation, from which the number of its call follows.  Normally
// the calls of one kind begin in the order of their numbers; this allows other orders.
using Renumbering = std::function<explore::Operation(explore::Operation)>;

// Returns a model of the protocol, limited by Protocol::bounds.  The protocol must outlive the
// model.  Requires: validate() reports no problem for the protocol.
explore::Model model_of(const Variant& variant, const Renumbering& renumbered = std::identity());

// Takes the `events` of one execution of such a model, and passes them to the user's property
// checkers (Protocol::judges).  Returns their verdict and a readable timeline, in which each event
// takes one millisecond.  `watcher` and `sink` are passed to the RunRecorder (run_recorder.h).
RunSummary summary_of(const Protocol& protocol,
                      const std::vector<explore::PlayedEvent>& events,
                      sim::Observer* watcher = nullptr,
                      sim::EventSink* sink = nullptr);

}  // namespace holdfast::testing::user
