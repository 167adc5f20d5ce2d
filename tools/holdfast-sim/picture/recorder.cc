#include "tools/holdfast-sim/picture/recorder.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/log.h"
#include "protocol/model/events.h"
#include "protocol/model/points.h"
#include "protocol/model/text.h"

#include "properties/facts/event.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/trace.h"

namespace holdfast::tools {
namespace {

using K = EventKind;
using Fate = PictureMessage::Fate;

// This table assigns the members' kinds of events to the groups by which the page filters.
constexpr std::pair<PictureGroup, properties::KindSet> kGroups[] = {
    {PictureGroup::kLife,
     {K::kBooted, K::kRestored, K::kRestoredLearned, K::kRestoredLost, K::kRestoredAction}},
    {PictureGroup::kCrash, {K::kStopped}},
    {PictureGroup::kPromise, {K::kPromised, K::kSettled}},
    {PictureGroup::kVote, {K::kAccepted}},
    {PictureGroup::kLearn, {K::kLearned}},
    {PictureGroup::kTruncation, {K::kBegin}},
    {PictureGroup::kRefuse, {K::kRefused}},
    {PictureGroup::kRecovery,
     {K::kStatus,
      K::kKnown,
      K::kVouched,
      K::kRegistered,
      K::kCatchingUp,
      K::kCaughtUp,
      K::kMembersChanged,
      K::kMembersStored,
      K::kListening,
      K::kFeeding,
      K::kOlderCopy}},
    {PictureGroup::kElection,
     {K::kElecting,
      K::kElected,
      K::kElectionLost,
      K::kSteppedDown,
      K::kCanvassing,
      K::kCanvassed,
      K::kHandedOver}},
    {PictureGroup::kPropose, {K::kProposed}},
    {PictureGroup::kChoose, {K::kChosen}},
};

PictureGroup group_of_event(EventKind kind, const scenarios::Subject& tested) {
  const EventInfo* const event = find_event(kind);
  if (event == nullptr) return PictureGroup::kPoint;
  // In the test of a user's state machine, the page shows the calls of that state machine as the
  // clients' calls.  The calls of the log below it go into the group of details, kPoint.
  if (kind == K::kAsked || kind == K::kAnswered) return PictureGroup::kClient;
  if (event->words[0].type == WordType::kOperation)
    return tested.has_user_code() ? PictureGroup::kPoint : PictureGroup::kClient;
  for (const auto& [group, kinds] : kGroups)
    if (kinds.contains(static_cast<std::size_t>(kind))) return group;
  return PictureGroup::kPoint;
}

// Returns whether an event of this kind may change the member's record at the event's position.
bool changes_record(EventKind kind) {
  return kind == K::kPromised || kind == K::kAccepted || kind == K::kLearned ||
         kind == K::kRestoredAction;
}

Fate fate_of(sim::FrameMoment moment) {
  using Moment = sim::FrameMoment;
  switch (moment) {
    case Moment::kDelivered:
      return Fate::kDelivered;
    case Moment::kLost:
      return Fate::kLost;
    case Moment::kCut:
      return Fate::kCut;
    case Moment::kOverflowed:
      return Fate::kOverflowed;
    case Moment::kReceiverDown:
      return Fate::kReceiverDown;
    case Moment::kSent:
    case Moment::kHeld:
    case Moment::kDamaged:
    case Moment::kDuplicated:
      return Fate::kUnderWay;
  }
  return Fate::kUnderWay;
}

// Returns the nodes that a fault hits.  The set is empty if it hits the network or all nodes.
sim::NodeSet hit_by(const sim::FaultNote& note, int nodes) {
  sim::NodeSet hit;
  if (note.node != NodeId{0}) hit = sim::NodeSet::of(note.node);
  hit = hit | note.fault.group.nodes;
  for_each_link(note.fault.group.links, [&](NodeId from, NodeId to) {
    hit = hit | sim::NodeSet::of(from) | sim::NodeSet::of(to);
  });
  hit = hit & sim::NodeSet::first(nodes);
  return hit == sim::NodeSet::first(nodes) && nodes > 1 ? sim::NodeSet() : hit;
}

// Returns whether a fault of this kind lasts for some time and the simulator reports its end.
// Crashes and erased disks get no such report.
bool ends_by_itself(const sim::FaultInfo& info) {
  return info.lasts && info.fault_class != sim::FaultClass::kCrashes &&
         info.fault_class != sim::FaultClass::kWipes;
}

// Of a node that is no member of the log, the page shows only whether it is up or paused.
MemberState state_after(sim::LifeMoment moment) {
  using Moment = sim::LifeMoment;
  MemberState state{.paused = moment == Moment::kPaused};
  if (state.paused || moment == Moment::kBooted || moment == Moment::kResumed)
    state.life = MemberState::Life::kUp;
  return state;
}

bool is_return(std::string_view name) {
  return name.ends_with("_returned");
}

}  // namespace

PictureRecorder::PictureRecorder(int nodes, PictureWindow window, const scenarios::Subject& tested)
    : window_(window),
      states_(static_cast<std::size_t>(nodes)) {
  picture_.tested = &tested;
  picture_.nodes = nodes;
  picture_.members = tested.runs_log() ? nodes : 0;
  picture_.window = window;
}

Picture PictureRecorder::take() {
  for (OpenSpan& each : std::exchange(open_, {}))
    picture_.spans.push_back(std::move(each.span));
  picture_.last_sequence = sequence_;
  // Spans that never ended were added last, but the page needs all spans in order of their
  // beginning.
  std::stable_sort(picture_.spans.begin(),
                   picture_.spans.end(),
                   [](const PictureSpan& a, const PictureSpan& b) { return a.first < b.first; });
  return std::move(picture_);
}

// --- rows, which are the events that the HTML page lists

bool PictureRecorder::in_window() const {
  return !window_ends_ && (window_.from == 0 || (sequence_ && *sequence_ >= window_.from));
}

std::uint16_t PictureRecorder::kind_of(std::string_view name, PictureGroup group) {
  // The group is part of the key, because a user can give an observation and a note one name.
  const std::string key = fmt::format("{} {}", static_cast<int>(group), name);
  const auto known = kinds_.find(key);
  if (known != kinds_.end()) return known->second;
  const auto index = static_cast<std::uint16_t>(picture_.kinds.size());
  picture_.kinds.push_back({std::string(name), group});
  kinds_.emplace(key, index);
  return index;
}

std::uint32_t PictureRecorder::text_of(std::string text) {
  const auto [known, is_new] =
      texts_.try_emplace(text, static_cast<std::uint32_t>(picture_.texts.size()));
  if (is_new) picture_.texts.push_back(std::move(text));
  return known->second;
}

void PictureRecorder::add(PictureRow row) {
  here_.reset();
  latest_ = std::max(latest_, Instant() + Duration::nanoseconds(row.time_ns));
  if (!in_window()) return;
  if (before_window()) open_window();
  ++picture_.rows_seen;
  if (!picture_.fits()) return;
  row.step = passed_ + 1;
  here_ = static_cast<RowIndex>(picture_.rows.size());
  picture_.rows.push_back(std::move(row));
}

// The window is the range of events that the page shows.  At its start, this function stores each
// member's state, and what the member holds at each log position.
void PictureRecorder::open_window() {
  for (std::size_t i = 0; i < states_.size(); ++i) {
    picture_.states.push_back(
        {.node = sim::node_at(static_cast<unsigned>(i)), .state = states_[i]});
  }
  for (const auto& [where, text] : before_)
    picture_.records.push_back({.node = where.first, .position = where.second, .text = text});
  before_.clear();
}

void PictureRecorder::add_line(const scenarios::TimelineLine& line) {
  add({.time_ns = line.at.ns(),
       .node = line.node,
       .kind = kind_of(line.name, group_of(line.kind, *picture_.tested)),
       .text = text_of(line.words)});
}

void PictureRecorder::add_event(const sim::TraceEvent& event, scenarios::EventText text) {
  if (text.is_numbered) sequence_ = event.sequence;
  add({.time_ns = event.at.ns(),
       .node = event.node,
       .kind = kind_of(text.name, group_of(text.kind, *picture_.tested)),
       .text = in_window() ? text_of(text.details) : 0,
       .sequence = text.is_numbered ? sequence_ : std::nullopt,
       .operation = text.call != 0 ? std::optional(text.call) : std::nullopt});
  if (text.kind == scenarios::LineKind::kCall) {
    open_span({.node = event.node,
               .key = text.call,
               .span = {.kind = SpanKind::kOperation,
                        .nodes = sim::NodeSet::of(event.node),
                        .text = std::move(text.details)}});
  } else if (text.kind == scenarios::LineKind::kAnswer) {
    // A call that is sent on to another node ends there, so only its number identifies it.
    close_spans(
        [&](const OpenSpan& each) {
          return each.span.kind == SpanKind::kOperation && each.key == text.call;
        },
        std::string_view(text.details)
            .substr(std::min(text.details.find(':') + 2, text.details.size())));
  }
  window_ends_ = window_ends_ || (window_.to && sequence_ >= window_.to);
}

void PictureRecorder::on_event(const sim::TraceEvent& event) {
  if (auto own_text = picture_.tested->event_text(event))
    return add_event(event, std::move(*own_text));
  const std::span<const std::uint64_t> words(event.words.begin(), event.words.end());
  const scenarios::TimelineLine line = trace_line(event, *picture_.tested);
  const PictureGroup group = group_of_event(event.kind, *picture_.tested);
  sequence_ = event.sequence;
  const Topic subject = topic_of(event.kind, words);
  const bool is_client = group == PictureGroup::kClient && !words.empty();
  add({.time_ns = event.at.ns(),
       .node = event.node,
       .kind = kind_of(line.name, group),
       .text = in_window() ? text_of(line.words) : 0,
       .sequence = event.sequence,
       .subject = subject,
       .operation = is_client ? std::optional(words[0]) : std::nullopt});
  if (is_client) follow_client(event, line.name, line.words);
  follow_coordinator(event);
  if (changes_record(event.kind) && subject.positions) {
    named_.emplace_back(event.node, subject.positions->first);
  }
  window_ends_ = window_ends_ || (window_.to && event.sequence >= *window_.to);
}

void PictureRecorder::on_point(NodeId node, Point point) {
  if (!in_window()) return;
  const PointInfo& info = points()[static_cast<std::size_t>(point)];
  add({.time_ns = latest_.ns(),
       .node = node,
       .kind = kind_of("point", PictureGroup::kPoint),
       .text = text_of(std::string(info.text))});
}

void PictureRecorder::on_life(const sim::LifeNote& note) {
  add_line(trace_line(note));
  // For a user's protocol, the page derives a node's state (up, down or paused) from these notes.
  // The note is queued, because the new state applies only from the end of the simulator's step.
  if (!picture_.tested->runs_log()) changed_lives_.push_back(note);
  switch (note.moment) {
    case sim::LifeMoment::kPowerLost:
    case sim::LifeMoment::kKilled:
    case sim::LifeMoment::kStopped:
    case sim::LifeMoment::kWiped:
      end_life(note.node, name_of(note.moment));
      return;
    case sim::LifeMoment::kBooted:
    case sim::LifeMoment::kResumed:
    case sim::LifeMoment::kPaused:
      return;
  }
}

void PictureRecorder::on_fault(const sim::FaultNote& note) {
  const scenarios::TimelineLine line = trace_line(note);
  add_line(line);
  const std::uint64_t key = identity(note.fault);
  if (note.moment == sim::FaultMoment::kEnded) {
    close_span(SpanKind::kFault, note.node, key, "over");
  }
  if (note.moment != sim::FaultMoment::kBegan || !ends_by_itself(sim::info(note.fault.kind)))
    return;
  open_span(
      {.node = note.node,
       .key = key,
       .span = {
           .kind = SpanKind::kFault, .nodes = hit_by(note, picture_.nodes), .text = line.words}});
}

void PictureRecorder::on_heal(Instant at, sim::NodeSet core) {
  add_line(trace_line(at, core));
  close_spans(
      [&](const OpenSpan& each) {
        return each.span.kind == SpanKind::kFault &&
               (each.span.nodes == sim::NodeSet() || (each.span.nodes & core) != sim::NodeSet());
      },
      "healed");
}

// --- spans, which show things that last for some time, such as calls and faults

void PictureRecorder::open_span(OpenSpan open) {
  if (!here_ && !before_window()) return;
  open.span.first = here_.value_or(0);
  open.span.begun_before = !here_;
  open_.push_back(std::move(open));
}

template <typename Ends>
void PictureRecorder::close_spans(Ends ends, std::string_view outcome) {
  const auto ended = std::stable_partition(
      open_.begin(), open_.end(), [&](const OpenSpan& each) { return !ends(each); });
  for (auto each = ended; each != open_.end(); ++each) {
    if (before_window()) continue;
    each->span.last = here_;
    if (here_) each->span.outcome = outcome;
    picture_.spans.push_back(std::move(each->span));
  }
  open_.erase(ended, open_.end());
}

void PictureRecorder::close_span(SpanKind kind,
                                 NodeId node,
                                 std::uint64_t key,
                                 std::string_view outcome) {
  close_spans(
      [&](const OpenSpan& each) {
        return each.span.kind == kind && each.node == node && each.key == key;
      },
      outcome);
}

void PictureRecorder::follow_client(const sim::TraceEvent& event,
                                    std::string_view name,
                                    std::string_view text) {
  const std::uint64_t op = *event.words.begin();
  if (event.kind == K::kAsked) {
    return open_span({.node = event.node,
                      .key = op,
                      .span = {.kind = SpanKind::kOperation,
                               .nodes = sim::NodeSet::of(event.node),
                               .text = fmt::format("{}: {}", op, event.bytes)}});
  }
  if (is_return(name) || event.kind == K::kAnswered) {
    const std::size_t comma = text.find(", ");
    const std::string_view rest = comma == std::string_view::npos ? "" : text.substr(comma + 2);
    close_span(SpanKind::kOperation, event.node, op, rest);
    return;
  }
  constexpr std::string_view kCalled = "_called";
  if (!name.ends_with(kCalled)) return;
  open_span(
      {.node = event.node,
       .key = op,
       .span = {.kind = SpanKind::kOperation,
                .nodes = sim::NodeSet::of(event.node),
                .text = fmt::format("{} {}", name.substr(0, name.size() - kCalled.size()), text)}});
}

void PictureRecorder::follow_coordinator(const sim::TraceEvent& event) {
  const auto word = [&](std::size_t i) { return *(event.words.begin() + i); };
  const auto open = [&](SpanKind kind, std::uint64_t key, std::string text) {
    open_span(
        {.node = event.node,
         .key = key,
         .span = {.kind = kind, .nodes = sim::NodeSet::of(event.node), .text = std::move(text)}});
  };
  const auto ballot = [&] { return "ballot " + ballot_text({word(0)}); };
  const auto range = [&] { return word(0) * 31 + word(1); };
  if (event.kind == K::kElecting) open(SpanKind::kCandidacy, word(0), ballot());
  if (event.kind == K::kElected) {
    close_span(SpanKind::kCandidacy, event.node, word(0), "elected");
    open(SpanKind::kReign, word(0), ballot());
  }
  if (event.kind == K::kElectionLost || event.kind == K::kSteppedDown) {
    const bool lost = event.kind == K::kElectionLost;
    close_span(
        lost ? SpanKind::kCandidacy : SpanKind::kReign,
        event.node,
        word(0),
        fmt::format(
            "{}: {}", lost ? "lost" : "stepped down", failure_text(static_cast<Failure>(word(1)))));
  }
  if (event.kind == K::kCatchingUp) {
    open(SpanKind::kCatchUp, range(), fmt::format("positions {} to {}", word(0), word(1)));
  }
  if (event.kind == K::kCaughtUp) close_span(SpanKind::kCatchUp, event.node, range(), "caught up");
}

void PictureRecorder::end_life(NodeId node, std::string_view how) {
  close_spans(
      [&](const OpenSpan& each) { return each.span.kind != SpanKind::kFault && each.node == node; },
      how);
  std::erase_if(before_, [&](const auto& each) { return each.first.first == node; });
}

// --- network frames, which the page draws as messages between nodes

std::optional<std::uint32_t> PictureRecorder::add_message(PictureMessage message) {
  if (!here_) return std::nullopt;
  const auto index = static_cast<std::uint32_t>(picture_.messages.size());
  picture_.messages.push_back(message);
  picture_.rows[*here_].message = index;
  return index;
}

void PictureRecorder::on_frame(const sim::FrameNote& note) {
  const bool leaves = at_sender(note);
  const bool shown = in_window();
  const auto text = shown ? picture_.tested->frame_text(*note.frame) : std::nullopt;
  add({.time_ns = note.at.ns(),
       .node = leaves ? note.from : note.to,
       .peer = leaves ? note.to : note.from,
       .kind = kind_of("frame " + std::string(name_of(note.moment)), PictureGroup::kFrame),
       .text = shown ? text_of(text ? *text : frame_text(codec_, *note.frame)) : 0,
       .subject = shown && !text ? topic_of(codec_, *note.frame) : Topic()});
  using Moment = sim::FrameMoment;
  switch (note.moment) {
    case Moment::kSent:
      note_sent(note);
      return;
    case Moment::kDuplicated:
      note_copy(note);
      return;
    case Moment::kDamaged:
      note_damage(note);
      return;
    case Moment::kDelivered:
    case Moment::kLost:
    case Moment::kCut:
    case Moment::kOverflowed:
    case Moment::kHeld:
    case Moment::kReceiverDown:
      note_fate(note);
      return;
  }
}

// Returns true if `note` reports something that happened to a frame as it was sent, and false if it
// happened at the receiver.
bool PictureRecorder::at_sender(const sim::FrameNote& note) const {
  using Moment = sim::FrameMoment;
  switch (note.moment) {
    case Moment::kSent:
    case Moment::kLost:
    case Moment::kOverflowed:
    case Moment::kDamaged:
    case Moment::kDuplicated:
      return true;
    case Moment::kDelivered:
    case Moment::kHeld:
    case Moment::kReceiverDown:
      return false;
    case Moment::kCut:
      // A cut link drops frames both when they are sent and when they arrive.  The drop happened at
      // the sender if this is the frame that is just being sent, `departing_`.
      return departing_ && departing_->flight == Flight{note.frame, note.from, note.to};
  }
  return false;
}

// Finds the frame in flight that a note concerns.  Copies of one frame on one link cannot be told
// apart, so they are assumed to arrive in the order in which they were sent.
PictureRecorder::Flights::iterator PictureRecorder::copy_of(const sim::FrameNote& note) {
  const bool leaves = at_sender(note);
  const auto [first, last] = flights_.equal_range(
      leaves && departing_ ? departing_->flight : Flight{note.frame, note.from, note.to});
  for (auto copy = first; copy != last; ++copy)
    if (!leaves || !departing_ || copy->second == departing_->message) return copy;
  return flights_.end();
}

void PictureRecorder::note_sent(const sim::FrameNote& note) {
  const auto message = add_message({.from = note.from, .to = note.to, .sent = here_});
  departing_ = Departure{{note.frame, note.from, note.to}, message};
  flights_.emplace(departing_->flight, message);
}

// Records that the network has duplicated a frame.  The duplicate is drawn as starting from the
// previous recorded event, which is the sending of the original.
void PictureRecorder::note_copy(const sim::FrameNote& note) {
  const auto sent = here_ && *here_ > 0 ? std::optional(*here_ - 1) : std::nullopt;
  const auto message =
      add_message({.from = note.from, .to = note.to, .duplicate = true, .sent = sent});
  flights_.emplace(Flight{note.frame, note.from, note.to}, message);
}

// Marks a message as damaged by the network.  Frames in flight are looked up by their Frame, so the
// message is filed again under the damaged one, with which it will arrive.
void PictureRecorder::note_damage(const sim::FrameNote& note) {
  const auto copy = copy_of(note);
  if (copy == flights_.end()) return;
  const std::optional<std::uint32_t> message = copy->second;
  flights_.erase(copy);
  flights_.emplace(Flight{note.frame, note.from, note.to}, message);
  if (message) picture_.messages[*message].damaged = true;
  if (here_) picture_.rows[*here_].message = message;
}

void PictureRecorder::note_fate(const sim::FrameNote& note) {
  const auto copy = copy_of(note);
  if (copy == flights_.end()) return;
  std::optional<std::uint32_t>& message = copy->second;
  if (here_) {
    if (!message) message = add_message({.from = note.from, .to = note.to});
    PictureMessage& shown = picture_.messages[*message];
    if (note.moment == sim::FrameMoment::kHeld) {
      if (!shown.held) shown.held = here_;
    } else {
      shown.fate = fate_of(note.moment);
      shown.ended = here_;
    }
    picture_.rows[*here_].message = message;
  }
  if (note.moment != sim::FrameMoment::kHeld) flights_.erase(copy);
}

// --- the members' states, which are recorded after the simulator's steps

void PictureRecorder::on_world_event(const sim::EventRecord& record) {
  passed_ = record.index + 1;
  departing_.reset();
  for (const sim::LifeNote& note : std::exchange(changed_lives_, {}))
    if (!window_ends_) show(note.node, state_after(note.moment));
  if (cluster_ == nullptr || window_over_) return;
  for (int i = 0; i < picture_.nodes; ++i)
    note_state(sim::node_at(static_cast<unsigned>(i)));
  note_records();
  window_over_ = window_ends_;
}

void PictureRecorder::note_state(NodeId node) {
  show(node, state_of(*cluster_, node));
}

void PictureRecorder::show(NodeId node, MemberState state) {
  MemberState& known = states_[sim::index_of(node)];
  if (state == known) return;
  known = std::move(state);
  if (!before_window()) picture_.states.push_back({passed_, node, known});
}

void PictureRecorder::note_records() {
  std::sort(named_.begin(), named_.end());
  named_.erase(std::unique(named_.begin(), named_.end()), named_.end());
  for (const auto& [id, position] : std::exchange(named_, {})) {
    const Node* node = cluster_->node(id);
    if (node == nullptr || !node->is_ready()) continue;
    show(id, position, record_text(*node, position));
  }
}

void PictureRecorder::show(NodeId node, Position position, std::string record) {
  const std::uint32_t text = text_of(std::move(record));
  if (before_window()) {
    before_[{node, position}] = text;
  } else {
    picture_.records.push_back({passed_, node, position, text});
  }
}

}  // namespace holdfast::tools
