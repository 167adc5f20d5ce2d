#include "tools/testing/protocols/run_recorder.h"

#include <algorithm>
#include <exception>
#include <utility>

#include <fmt/format.h>

#include "tools/testing/protocols/process_adapter.h"

namespace holdfast::testing::user {
namespace {

constexpr std::size_t kBytesShown = 100;

std::string printable(std::string_view bytes) {
  std::string text;
  for (const char c : bytes.substr(0, kBytesShown))
    text += c >= ' ' && c <= '~' ? std::string(1, c)
                                 : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  return bytes.size() > kBytesShown ? fmt::format("{}... ({} bytes)", text, bytes.size()) : text;
}

}  // namespace

std::string frame_text(const Protocol& protocol, std::string_view bytes) {
  try {
    if (protocol.frame_text) return protocol.frame_text(bytes);
  } catch (const std::exception& error) {
    return fmt::format("{} (frame_text threw: {})", printable(bytes), error.what());
  }
  return printable(bytes);
}

scenarios::EventText event_text(const sim::TraceEvent& event) {
  if (event.kind == kThrown) return {"throws", std::string(event.bytes)};
  const std::string name(event.bytes.substr(0, event.bytes.find(' ')));
  const std::string_view rest = event.bytes.substr(std::min(name.size() + 1, event.bytes.size()));
  return {name, event.kind == kSaid ? std::string(rest) : printable(rest), event.kind == kSaid};
}

void RunRecorder::show(const sim::TraceEvent& event) {
  if (is_watched()) watcher_->on_event(event);
  if (!tells_) return;
  scenarios::EventText text = event_text(event);
  add({.at = event.at,
       .node = event.node,
       .what = std::move(text.name),
       .text = std::move(text.details),
       .detail = StoryLine::Event{event.sequence}});
}

void RunRecorder::add(StoryLine line) {
  if (!tells_ || breached()) return;
  line.step = account_.world_events;
  account_.story.push_back(std::move(line));
}

void RunRecorder::hear(Instant at, const Observation& observation) {
  if (breached()) return;
  ++events_;
  if (tells_ || is_watched())
    show({events_, at, observation.node, kSaid, {}, to_text(observation)});
  account_.violation = judge_set_.hear(observation, events_);
  if (!breached()) return;
  account_.violation->at = at;
  account_.violation->node = observation.node;
  account_.violation->at_end = observation.node == NodeId{} && observation.what == "ended";
}

void RunRecorder::on_event(const sim::TraceEvent& event) {
  if (breached()) return;
  if (event.kind == kSaid) return hear(event.at, observation_of(event.node, event.bytes));
  show({event.kind == kThrown ? ++events_ : 0, event.at, event.node, event.kind, {}, event.bytes});
  if (event.kind != kThrown) return;
  account_.violation =
      Violation{.judge = std::string(kNoException),
                .text = fmt::format("node {} threw: {}", event.node.value, event.bytes),
                .event = events_,
                .at = event.at,
                .node = event.node};
}

void RunRecorder::on_life(const sim::LifeNote& note) {
  using Moment = sim::LifeMoment;
  // The end of the process follows.
  if (note.moment == Moment::kStopped) return;
  if (is_watched()) watcher_->on_life(note);
  if (tells_) {
    add({.at = note.at,
         .node = note.node,
         .what = std::string(name_of(note.moment)),
         .text = fmt::format("boot {}", note.life),
         .detail = note});
  }
  if (note.moment == Moment::kPowerLost || note.moment == Moment::kKilled)
    hear(note.at, {note.node, "crashed", {}});
  if (note.moment == Moment::kWiped) hear(note.at, {note.node, "wiped", {}});
}

void RunRecorder::on_fault(const sim::FaultNote& note) {
  if (is_watched()) watcher_->on_fault(note);
  const bool begins = note.moment == sim::FaultMoment::kBegan;
  if (!tells_ || (!begins && note.moment != sim::FaultMoment::kEnded)) return;
  add({.at = note.at,
       .node = note.node,
       .what = begins ? "fault begins" : "fault ends",
       .text = to_string(note.fault),
       .detail = StoryLine::FaultAt{note.moment, note.fault}});
}

void RunRecorder::on_heal(Instant at, sim::NodeSet core) {
  if (is_watched()) watcher_->on_heal(at, core);
  hear(at, {NodeId{}, "healed", {}});
}

void RunRecorder::on_frame(const sim::FrameNote& note) {
  if (is_watched() && watcher_->wants_frames()) watcher_->on_frame(note);
  if (!tells_) return;
  add({.at = note.at,
       .node = note.from,
       .what = "frame " + std::string(name_of(note.moment)),
       .text = frame_text(protocol_, *note.frame),
       .detail = StoryLine::FrameAt{note.moment, note.to, note.frame}});
}

void RunRecorder::on_world_event(const sim::EventRecord& record) {
  account_.world_events = record.index + 1;
  if (event_sink_ != nullptr) event_sink_->on_world_event(record);
}

std::vector<std::string> story_lines(const RunSummary& account, bool whole) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  std::vector<std::string> lines;
  for (const StoryLine& line : account.story) {
    std::string who = line.node == NodeId{} ? "-" : std::to_string(line.node.value);
    std::string text = line.text;
    if (const auto* frame = std::get_if<StoryLine::FrameAt>(&line.detail)) {
      if (!whole && frame->moment == sim::FrameMoment::kSent) continue;
      who += fmt::format(">{}", frame->to.value);
    }
    if (const auto* event = std::get_if<StoryLine::Event>(&line.detail);
        event != nullptr && event->number != 0) {
      text = fmt::format("#{} {}", event->number, text);
    }
    lines.push_back(fmt::format("{:>6}.{:06}s {:>4}  {:<20} {}",
                                line.at.ns() / kSecond,
                                line.at.ns() % kSecond / 1000,
                                who,
                                line.what,
                                text));
    lines.back().erase(lines.back().find_last_not_of(' ') + 1);
  }
  return lines;
}

}  // namespace holdfast::testing::user
