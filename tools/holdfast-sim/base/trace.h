#pragma once

// Produces the trace of a simulated run: one line for each protocol event
// (protocol/model/events.h), frame (message between nodes), fault, boot and crash.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "protocol/codec/codec.h"

#include "sim/observer.h"

#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/event_text.h"

namespace holdfast::tools {

// Selects the lines of a trace.  A line is shown only if it meets all conditions that are set.
struct TraceFilter {
  // Shows nothing after the protocol event with this number.
  std::optional<std::uint64_t> until;
  bool frames = true;
  bool points = true;
  // Shows only this node's events, and the frames that it sends or receives.
  std::optional<NodeId> node;
  // Shows only events and frames that refer to this position, or to a range that contains it.
  std::optional<Position> position;
  std::optional<Ballot> ballot;
};

class Trace final : public sim::Observer {
 public:
  // Passes each line to `take`.
  Trace(std::function<void(scenarios::TimelineLine)> take,
        const TraceFilter& filter,
        const scenarios::Subject& tested = scenarios::log_subject())
      : take_(std::move(take)),
        filter_(filter),
        tested_(tested) {}

  void on_event(const sim::TraceEvent& event) override;
  void on_point(NodeId node, Point point) override;
  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;
  void on_heal(Instant at, sim::NodeSet core) override;

  bool wants_frames() const override { return filter_.frames; }

  void on_frame(const sim::FrameNote& note) override;

 private:
  bool shows(NodeId node, const Topic& subject) const;
  void add(scenarios::TimelineLine line);

  std::function<void(scenarios::TimelineLine)> take_;
  TraceFilter filter_;
  const scenarios::Subject& tested_;
  bool over_ = false;
  // The time passed to the latest on_...() call.  It is used for on_point(), which reports that a
  // marked path of the code was reached and has no timestamp.
  Instant latest_;
  Codec codec_;
};

// These return the line that the trace has for an event, a boot or crash, a fault, and the healing
// of the members `core`.
scenarios::TimelineLine trace_line(const sim::TraceEvent& event, const scenarios::Subject& tested);
scenarios::TimelineLine trace_line(const sim::LifeNote& note);
scenarios::TimelineLine trace_line(const sim::FaultNote& note);
scenarios::TimelineLine trace_line(Instant at, sim::NodeSet core);

}  // namespace holdfast::tools
