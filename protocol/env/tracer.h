#pragma once

// The interface through which a node reports what it does, for traces, logs and the checks of
// tests.

#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace holdfast {

// The kind of a trace event.  The protocol's kinds are listed in protocol/model/events.h.
enum class EventKind : std::uint16_t;

// A coverage point: a rare code path that tests should reach.  The points are listed in
// protocol/model/points.h.
enum class Point : std::uint16_t;

// Receives a node's events and coverage points.  Tracing has no effect on the node: no decision
// depends on a tracer.
class Tracer {
 public:
  virtual ~Tracer() = default;

  // Records one event.  `kind` determines the meaning of the numeric arguments `words` and of
  // `bytes`.  Both are valid only during the call.
  virtual void record(EventKind kind,
                      std::initializer_list<std::uint64_t> words,
                      std::string_view bytes = {}) = 0;

  // Lets a tracer abbreviate a series of appends.  The node may call this before it records an
  // event about the append at `position`.  If the tracer's last such event had the same kind and
  // was for the position before, the tracer may merely count the new one and return true.  The node
  // then does not record the event.
  virtual bool extends_run(EventKind /*kind*/, std::uint64_t /*position*/) { return false; }

  // Records that the node has reached a coverage point.
  virtual void reach(Point point) = 0;
};

}  // namespace holdfast
