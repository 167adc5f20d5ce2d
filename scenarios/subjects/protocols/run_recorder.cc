#include "scenarios/subjects/protocols/run_recorder.h"

#include <algorithm>
#include <charconv>
#include <exception>
#include <utility>

#include <fmt/format.h>

#include "scenarios/subjects/definition/history_text.h"
#include "scenarios/subjects/protocols/process_adapter.h"

namespace holdfast::testing::user {
namespace {

using scenarios::LineKind;

constexpr std::size_t kBytesShown = 100;

std::string printable(std::string_view bytes, std::size_t most = kBytesShown) {
  std::string text;
  for (const char c : bytes.substr(0, most))
    text += c >= ' ' && c <= '~' ? std::string(1, c)
                                 : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  return bytes.size() > most ? fmt::format("{}... ({} bytes)", text, bytes.size()) : text;
}

std::string outcome_text(const Call& call) {
  if (call.outcome != Outcome::kOk) return call.outcome == Outcome::kFailed ? "failed" : "unknown";
  return call.output.empty() && call.role != Role::kRead ? "ok"
                                                         : "ok \"" + printable(call.output) + '"';
}

std::string observation_text(const Protocol& protocol, const Observation& observation) {
  const auto names = protocol.value_names.find(observation.what);
  if (names == protocol.value_names.end() || names->second.size() != observation.values.size())
    return to_text(observation);
  std::string text = observation.what;
  for (std::size_t i = 0; i < observation.values.size(); ++i)
    text += fmt::format(" {} {}", names->second[i], observation.values[i]);
  return text;
}

// Describes a fault.  A fault can be aimed at a node by its role, which sim::Fault stores as a role
// of holdfast's own log.  The text shows the user's role with the same index instead.
std::string fault_text(const Protocol& protocol, const sim::Fault& fault) {
  std::string text = to_string(fault);
  const auto* role = std::get_if<sim::Role>(&fault.target);
  if (role == nullptr) return text;
  const std::string_view name = name_of(*role);
  return text.replace(
      text.find(name), name.size(), protocol.roles.at(static_cast<std::size_t>(*role)));
}

LineKind line_kind_of(EventKind kind, std::string_view name) {
  if (kind == kUserNote) {
    if (name == "prints" || name == "ends") return LineKind::kOutput;
    return name == "crashed_disk" ? LineKind::kUnsynced : LineKind::kNote;
  }
  if (kind == kRemarked) return name == "starts" ? LineKind::kLife : LineKind::kRoutine;
  return name == "crashed" || name == "wiped" ? LineKind::kCrash : LineKind::kEvent;
}

// Returns N if `details` begins with "call N", and otherwise 0.
std::uint64_t call_number_in(std::string_view details) {
  constexpr std::string_view kPrefix = "call ";
  std::uint64_t number = 0;
  if (details.starts_with(kPrefix))
    std::from_chars(details.data() + kPrefix.size(), details.data() + details.size(), number);
  return number;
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
  if (event.kind == kNewRole) return {"becomes", std::string(event.bytes), false, LineKind::kLife};
  const std::string name(event.bytes.substr(0, event.bytes.find(' ')));
  const std::string_view rest = event.bytes.substr(std::min(name.size() + 1, event.bytes.size()));
  const LineKind kind = line_kind_of(event.kind, name);
  // A trace shows enough of what a program receives and prints to follow its protocol.
  const std::size_t most = (name == "recv" || kind == LineKind::kOutput ? 50 : 2) * kBytesShown;
  if (event.kind == kUserNote) return {printable(name), printable(rest, most), false, kind};
  if (event.kind != kSaid) return {name, printable(rest), false, kind};
  const std::uint64_t call = name == "called" || name == "answered" ? call_number_in(rest) : 0;
  if (call == 0) return {name, std::string(rest), true, kind};
  return {
      name, std::string(rest), true, name == "called" ? LineKind::kCall : LineKind::kAnswer, call};
}

void RunRecorder::show(const sim::TraceEvent& event, std::uint64_t call) {
  if (is_watched()) watcher_->on_event(event);
  if (!tells_) return;
  scenarios::EventText text = event_text(event);
  add({.line = {.at = event.at,
                .node = event.node,
                .kind = text.kind,
                .event = event.sequence != 0 ? std::optional(event.sequence) : std::nullopt,
                .name = std::move(text.name),
                .words = std::move(text.details)},
       .detail = StoryLine::Event{event.kind, call}});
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
    show({events_, at, observation.node, kSaid, {}, observation_text(protocol_, observation)});
  account_.violation = judge_set_.hear(observation, events_);
  if (!breached()) return;
  account_.violation->at = at;
  account_.violation->node = observation.node;
  account_.violation->at_end = observation.node == NodeId{} && observation.what == "ended";
}

void RunRecorder::record_call(Instant at, const Call& call) {
  if (breached()) return;
  const bool begins = calls_.update(call, at);
  call_events_[call.number] = {.event = ++events_, .at = at, .node = call.member};
  if (!tells_ && !is_watched()) return;
  const std::string text =
      begins ? fmt::format("called call {}: {} {} {}", call.number, call.name, call.key, call.input)
             : fmt::format("answered call {}: {}", call.number, outcome_text(call));
  show({events_, at, call.member, kSaid, {}, text}, call.number);
}

void RunRecorder::check_calls() {
  if (breached()) return;
  if (before_checks_) before_checks_();
  account_.violation = calls_.check(protocol_, account_.note);
  account_.undecided = !breached() && !account_.note.empty();
  if (!breached()) return;
  Violation& violation = *account_.violation;
  for (const auto& [number, last] : call_events_) {
    const bool is_named =
        violation.calls.empty() || std::ranges::count(violation.calls, number) > 0;
    if (!is_named || last.event < violation.event) continue;
    violation.event = last.event;
    violation.at = last.at;
    violation.node = last.node;
  }
  std::erase_if(account_.story, [&](const StoryLine& each) { return each.line.at > violation.at; });
}

void RunRecorder::object(Violation violation, std::string_view text) {
  if (breached()) return;
  violation.event = ++events_;
  show({events_, violation.at, violation.node, kSaid, {}, text});
  account_.violation = std::move(violation);
}

RunSummary RunRecorder::summary_at_crash() const {
  RunSummary summary = account_;
  const auto [at, node] = step_;
  summary.violation = Violation{.event = events_ + 1, .at = at, .node = node};
  if (tells_)
    summary.story.push_back(
        {.line = {.at = at, .node = node, .event = events_ + 1, .name = "fails"},
         .step = summary.world_events,
         .detail = StoryLine::Event{}});
  return summary;
}

void RunRecorder::on_event(const sim::TraceEvent& event) {
  if (breached()) return;
  begin_step(event.at, event.node);
  const std::string word(event.bytes.substr(0, event.bytes.find(' ')));
  if (event.kind == kSaid || event.kind == kNewRole) ++account_.reported[word];
  if (event.kind == kSaid) return hear(event.at, observation_of(event.node, event.bytes));
  if (event.kind == kCallState) {
    record_call(event.at, parse_history(event.bytes).value().front());
    return check_calls();
  }
  if (event.kind == kProcessFailed) {
    const std::string text(event.bytes.substr(word.size() + 1));
    return object(
        {.judge = word, .text = text, .at = event.at, .node = event.node, .is_crash = true},
        "fails");
  }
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
  // A process that stops itself gets no line in the timeline here, because this function is called
  // again when that process ends.
  if (note.moment == Moment::kStopped) return;
  if (is_watched()) watcher_->on_life(note);
  if (tells_) {
    add({.line = {.at = note.at,
                  .node = note.node,
                  .kind = LineKind::kLife,
                  .name = std::string(name_of(note.moment)),
                  .words = fmt::format("boot {}", note.life)},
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
  add({.line = {.at = note.at,
                .node = note.node,
                .kind = begins ? LineKind::kFault : LineKind::kFaultEnd,
                .name = begins ? "fault begins" : "fault ends",
                .words = fault_text(protocol_, note.fault)},
       .detail = StoryLine::FaultAt{note.moment, note.fault}});
}

void RunRecorder::on_heal(Instant at, sim::NodeSet core) {
  if (is_watched()) watcher_->on_heal(at, core);
  hear(at, {NodeId{}, "healed", {}});
}

void RunRecorder::on_frame(const sim::FrameNote& note) {
  if (is_watched() && watcher_->wants_frames()) watcher_->on_frame(note);
  if (!tells_) return;
  add({.line = {.at = note.at,
                .node = note.from,
                .to = note.to,
                .kind = LineKind::kFrame,
                .name = "frame " + std::string(name_of(note.moment)),
                .words = frame_text(protocol_, *note.frame)},
       .detail = StoryLine::FrameAt{note.moment, note.frame}});
}

void RunRecorder::on_world_event(const sim::EventRecord& record) {
  account_.world_events = record.index + 1;
  if (event_sink_ != nullptr) event_sink_->on_world_event(record);
}

}  // namespace holdfast::testing::user
