#pragma once

// Runs the model checker on a user's protocol.  It tries every order of frames, saves, requests and
// faults within Protocol::bounds.

#include <vector>

#include "sim/explore/driver/exploration.h"

#include "tools/testing/protocols/process_adapter.h"
#include "tools/testing/protocols/run_recorder.h"

namespace holdfast::testing::user {

// Returns a model of the protocol, limited by Protocol::bounds.  The protocol must outlive the
// model.  Requires: validate() reports no problem for the protocol.
explore::Model model_of(const Variant& variant);

// Passes the events of a schedule that was played on such a model to the judges, and returns their
// verdict and the timeline.  Each event is shown as taking one millisecond.  `watcher` and `sink`
// are passed to the RunRecorder.
RunSummary summary_of(const Protocol& protocol,
                      const std::vector<explore::PlayedEvent>& events,
                      sim::Observer* watcher = nullptr,
                      sim::EventSink* sink = nullptr);

}  // namespace holdfast::testing::user
