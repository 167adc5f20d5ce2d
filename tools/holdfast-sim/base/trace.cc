#include "tools/holdfast-sim/base/trace.h"

#include <fmt/format.h>

#include "protocol/model/points.h"

#include "sim/plan/topology.h"

#include "tools/holdfast-sim/base/event_text.h"

namespace holdfast::tools {
namespace {

std::string_view moment_text(sim::FaultMoment moment) {
  switch (moment) {
    case sim::FaultMoment::kBegan:
      return "fault begins";
    case sim::FaultMoment::kEnded:
      return "fault ends";
    case sim::FaultMoment::kSkippedByBudget:
      return "fault over budget";
    case sim::FaultMoment::kSkippedForTarget:
      return "fault has no target";
  }
  return "fault";
}

scenarios::LineKind line_kind_of(EventKind kind) {
  if (kind == EventKind::kStopped) return scenarios::LineKind::kCrash;
  if (event_name(kind).ends_with("_called")) return scenarios::LineKind::kCall;
  if (event_name(kind).ends_with("_returned")) return scenarios::LineKind::kAnswer;
  return scenarios::LineKind::kEvent;
}

}  // namespace

scenarios::TimelineLine trace_line(const sim::TraceEvent& event, const scenarios::Subject& tested) {
  scenarios::TimelineLine line{.at = event.at, .node = event.node, .event = event.sequence};
  if (auto text = tested.event_text(event)) {
    if (!text->is_numbered) line.event.reset();
    line.kind = text->kind;
    line.name = std::move(text->name);
    line.words = std::move(text->details);
    return line;
  }
  line.kind = line_kind_of(event.kind);
  line.name = event_name(event.kind);
  line.words = words_text(event.kind,
                          std::span<const std::uint64_t>(event.words.begin(), event.words.end()));
  if (!event.bytes.empty()) line.words += fmt::format(": {}", event.bytes);
  return line;
}

scenarios::TimelineLine trace_line(const sim::LifeNote& note) {
  using Moment = sim::LifeMoment;
  const bool lives = note.moment == Moment::kBooted || note.moment == Moment::kPaused ||
                     note.moment == Moment::kResumed;
  return {.at = note.at,
          .node = note.node,
          .kind = lives ? scenarios::LineKind::kLife : scenarios::LineKind::kCrash,
          .name = std::string(name_of(note.moment)),
          .words = fmt::format("boot {}", note.life)};
}

scenarios::TimelineLine trace_line(const sim::FaultNote& note) {
  const bool begins = note.moment == sim::FaultMoment::kBegan;
  return {.at = note.at,
          .node = note.node,
          .kind = begins ? scenarios::LineKind::kFault : scenarios::LineKind::kFaultEnd,
          .name = std::string(moment_text(note.moment)),
          .words = to_string(note.fault)};
}

scenarios::TimelineLine trace_line(Instant at, sim::NodeSet core) {
  return {.at = at,
          .kind = scenarios::LineKind::kFaultEnd,
          .name = "healed",
          .words = "members " + to_string(core) + "; everything else stays as it is"};
}

void Trace::add(scenarios::TimelineLine line) {
  latest_ = line.at;
  if (!over_) take_(std::move(line));
}

bool Trace::shows(NodeId node, const Topic& subject) const {
  if (filter_.node && *filter_.node != node) return false;
  if (filter_.position) {
    const auto& about = subject.positions;
    if (!about || *filter_.position < about->first || about->last < *filter_.position) return false;
  }
  return !filter_.ballot || subject.ballot == filter_.ballot;
}

void Trace::on_event(const sim::TraceEvent& event) {
  const std::span<const std::uint64_t> words(event.words.begin(), event.words.end());
  const Topic topic = tested_.runs_log() ? topic_of(event.kind, words) : Topic();
  if (shows(event.node, topic)) add(trace_line(event, tested_));
  latest_ = event.at;
  over_ = over_ || (filter_.until && event.sequence >= *filter_.until);
}

void Trace::on_point(NodeId node, Point point) {
  if (!filter_.points || !shows(node, {})) return;
  const PointInfo& info = points()[static_cast<std::size_t>(point)];
  add({.at = latest_,
       .node = node,
       .kind = scenarios::LineKind::kPoint,
       .name = "point",
       .words = std::string(info.text)});
}

// Adds a line when a node boots, crashes or pauses.  Such an event can affect every log position
// and ballot, so the user's filters for those are ignored, and only the filter by node applies.
void Trace::on_life(const sim::LifeNote& note) {
  if (filter_.node && *filter_.node != note.node) return;
  add(trace_line(note));
}

void Trace::on_fault(const sim::FaultNote& note) {
  if (filter_.node && note.node.value != 0 && *filter_.node != note.node) return;
  add(trace_line(note));
}

void Trace::on_heal(Instant at, sim::NodeSet core) {
  add(trace_line(at, core));
}

void Trace::on_frame(const sim::FrameNote& note) {
  if (over_) return;
  const auto text = tested_.frame_text(*note.frame);
  const Topic subject = text ? Topic() : topic_of(codec_, *note.frame);
  if (!shows(note.from, subject) && !shows(note.to, subject)) return;
  add({.at = note.at,
       .node = note.from,
       .to = note.to,
       .kind = scenarios::LineKind::kFrame,
       .name = "frame " + std::string(name_of(note.moment)),
       .words = text ? *text : frame_text(codec_, *note.frame)});
}

}  // namespace holdfast::tools
