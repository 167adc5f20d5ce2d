#pragma once

// Converts a member's trace events (protocol/model/events.h) into log lines for operators.

#include "protocol/link/journal.h"

#include "real/trace/trace_ring.h"

namespace holdfast::real {

// Returns true for the rare kinds of events that are important enough to be logged on every member.
bool is_for_operators(EventKind kind);

// Converts the event's words (its numeric arguments) into log fields.  The fields have descriptive
// names if is_for_operators() is true for the event, and are otherwise named w0, w1 and so on.
Journal::Fields event_fields(const TracedEvent& event);

}  // namespace holdfast::real
