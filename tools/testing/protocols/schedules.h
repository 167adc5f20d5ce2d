#pragma once

// Runs the model checker on a user's protocol.  It tries every order of frames, saves, requests and
// faults within Protocol::bounds.

#include <vector>

#include "sim/explore/driver/exploration.h"

#include "tools/testing/protocols/process_adapter.h"
#include "tools/testing/protocols/run_recorder.h"

namespace holdfast::testing::user {

// The protocol within its bounds.  It must outlive the model, and validate() must accept it.
explore::Model model_of(const Variant& variant);

// The timeline of events that have happened to such a model, and what the judges say of them.  Each
// event takes one millisecond.  `watcher` and `sink` are passed to the RunRecorder.
RunSummary summary_of(const Protocol& protocol,
                      const std::vector<explore::PlayedEvent>& events,
                      sim::Observer* watcher = nullptr,
                      sim::EventSink* sink = nullptr);

}  // namespace holdfast::testing::user
