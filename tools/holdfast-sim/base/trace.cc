#include "tools/holdfast-sim/base/trace.h"

#include <fmt/format.h>

#include "protocol/model/points.h"

#include "sim/plan/topology.h"

#include "tools/holdfast-sim/base/event_text.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

std::string node_text(NodeId node) {
  return node.value == 0 ? "-" : std::to_string(node.value);
}

}  // namespace

void Trace::line(Instant at,
                 const std::string& who,
                 const std::string& what,
                 const std::string& text) {
  latest_ = at;
  if (over_) return;
  fmt::print(
      out_, "{:>14} {:>4}  {:<20} {}\n", seconds_text(at.ns()), who, what, printable_line(text));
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
  if (const auto text = tested_.event_text(event)) {
    const std::string number = text->is_numbered ? fmt::format("#{} ", event.sequence) : "";
    if (shows(event.node, {}))
      line(event.at, node_text(event.node), text->name, number + text->details);
  } else if (shows(event.node, topic_of(event.kind, words))) {
    std::string details = fmt::format("#{} {}", event.sequence, words_text(event.kind, words));
    if (!event.bytes.empty()) details += fmt::format(": {}", event.bytes);
    line(event.at, node_text(event.node), std::string(event_name(event.kind)), details);
  }
  latest_ = event.at;
  over_ = over_ || (filter_.until && event.sequence >= *filter_.until);
}

void Trace::on_point(NodeId node, Point point) {
  if (!filter_.points || !shows(node, {})) return;
  const PointInfo& info = points()[static_cast<std::size_t>(point)];
  line(latest_, node_text(node), "point", std::string(info.text));
}

// Prints a line when a node boots, crashes or pauses.  Such an event can affect every log position
// and ballot, so the user's filters for those are ignored, and only the filter by node applies.
void Trace::on_life(const sim::LifeNote& note) {
  if (filter_.node && *filter_.node != note.node) return;
  line(note.at,
       node_text(note.node),
       std::string(name_of(note.moment)),
       fmt::format("boot {}", note.life));
}

void Trace::on_fault(const sim::FaultNote& note) {
  if (filter_.node && note.node.value != 0 && *filter_.node != note.node) return;
  line(note.at, node_text(note.node), std::string(moment_text(note.moment)), to_string(note.fault));
}

void Trace::on_heal(Instant at, sim::NodeSet core) {
  line(at, "-", "healed", "members " + to_string(core) + "; everything else stays as it is");
}

void Trace::on_frame(const sim::FrameNote& note) {
  if (over_) return;
  const auto text = tested_.frame_text(*note.frame);
  const Topic subject = text ? Topic() : topic_of(codec_, *note.frame);
  if (!shows(note.from, subject) && !shows(note.to, subject)) return;
  line(note.at,
       fmt::format("{}>{}", note.from.value, note.to.value),
       "frame " + std::string(name_of(note.moment)),
       text ? *text : frame_text(codec_, *note.frame));
}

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

}  // namespace holdfast::tools
