#include "scenarios/script/trace.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/args.h>
#include <fmt/format.h>

#include "protocol/model/text.h"
#include "protocol/paxos/coordinator.h"

#include "scenarios/script/frame_text.h"

namespace holdfast::scenarios::script {
namespace {

constexpr int kWhoWidth = 18;
// The trace shows only pauses of at least this length.  Messages and disks cause the shorter ones.
constexpr Duration kPauseShown = Duration::milliseconds(10);

std::uint64_t word(const sim::TraceEvent& event, std::string_view name) {
  const std::span<const EventWord> words = find_event(event.kind)->words;
  const auto found = std::ranges::find(words, name, &EventWord::name);
  HOLDFAST_CHECK(found != words.end(), event_name(event.kind), name);
  return event.words.begin()[found - words.begin()];
}

std::string word_text(WordType type, std::uint64_t value) {
  if (type == WordType::kBallot) return to_text(Ballot{value});
  if (type == WordType::kStatus) return std::string(status_name(static_cast<Status>(value)));
  if (type == WordType::kFailure) return std::string(failure_text(static_cast<Failure>(value)));
  return std::to_string(value);
}

// The template of a line that describes a member's action. {ballot} stands for the event's word of
// that name, {value} for text such as `append "a"`, {at} for " position=3" or nothing, and {text}
// for the event's bytes.
struct Sentence {
  std::string_view text;
  // The line is left out if the member sends a message with this text while it handles the same
  // input.
  std::string_view covered_by = "";
};

Sentence sentence_of(const sim::TraceEvent& event) {
  switch (event.kind) {
    case EventKind::kRestored:
      if (word(event, "end") != kNoPosition) {
        return {"is up: promised={promised} begin={begin} end={end}"};
      }
      return {"is up: promised={promised} begin={begin}, an empty log"};
    case EventKind::kStopped:
      return {"stops: {text}"};
    case EventKind::kPromised:
      return {"promises ballot={ballot}{at}", "promised ballot={ballot}{at}"};
    case EventKind::kAccepted:
      return {"votes ballot={ballot}{at} {value}", "accepted ballot={ballot}{at}"};
    case EventKind::kRefused:
      if (static_cast<Answer>(word(event, "answer")) == Answer::kIgnored) {
        return {"ignores{at}: no voter", "ignored{at}: no voter"};
      }
      return {"refuses{at}: promised ballot={ballot}", "refused{at}: promised ballot={ballot}"};
    case EventKind::kLearned:
      return {"learns{at} {value}"};
    case EventKind::kBegin:
      return {"begin={begin}"};
    case EventKind::kStatus:
      return {"is {status} incarnation={incarnation}"};
    case EventKind::kKnown:
      return {"knows member={member} incarnation={incarnation} voted={voted}"};
    case EventKind::kMembersChanged:
      return {"has members version={version}"};
    case EventKind::kElecting:
      return {"runs for coordinator ballot={ballot}"};
    case EventKind::kElected:
      return {"is elected ballot={ballot} end={end}"};
    case EventKind::kElectionLost:
      return {"loses the election: {why}"};
    case EventKind::kSteppedDown:
      return {"steps down: {why}"};
    case EventKind::kChosen:
      return {"has a quorum: chosen{at} {value}"};
    case EventKind::kCanvassing:
      return {"hears no coordinator"};
    case EventKind::kCanvassed:
      if (word(event, "won") != 0) return {"has {supporters} supporters: enough"};
      return {"has {supporters} supporters: no election"};
    case EventKind::kHandedOver:
      return {"hands over to n{member}"};
    case EventKind::kCatchingUp:
      return {"catches up from={from} to={to}"};
    case EventKind::kCaughtUp:
      return {"has caught up from={from} to={to}"};
    case EventKind::kRegistered:
      return {"is registered incarnation={incarnation} begin={begin} end={end}"};
    default:
      // The other events get no line, because they already show in the messages, in the output of
      // the command `show`, or in the client's result.
      return {};
  }
}

// Returns true if `text` contains `needle` without a digit after it, so that "position=3" does not
// match "position=31".
bool says(std::string_view text, std::string_view needle) {
  const std::size_t found = text.find(needle);
  if (found == std::string_view::npos) return false;
  const std::size_t end = found + needle.size();
  return end == text.size() || std::isdigit(static_cast<unsigned char>(text[end])) == 0;
}

}  // namespace

std::string name_of(NodeId node) {
  return fmt::format("n{}", node.value);
}

void Trace::sent(NodeId from, NodeId to, const Envelope& envelope, std::string_view mark) {
  if (const auto* write = std::get_if<WriteRequest>(&envelope.body)) {
    for (const Value& value : write->values())
      name(value);
  }
  add(from, to, envelope, mark);
}

void Trace::sent(NodeId from, NodeId to, const LineMessage& message, std::string_view mark) {
  add(from, to, message, mark);
}

template <typename Whole>
void Trace::add(NodeId from, NodeId to, const Whole& message, std::string_view mark) {
  if (shown_ == Shown::kNo) return;
  std::string text = to_text(message.body);
  if (message.list) text += fmt::format(" members={}", list_text(*message.list));
  const auto same = [&](const Sent& each) {
    return each.from == from && each.text == text && each.mark == mark;
  };
  const auto broadcast = std::find_if(sent_.begin(), sent_.end(), same);
  if (broadcast != sent_.end()) {
    broadcast->to += " " + name_of(to);
    return;
  }
  sent_.push_back({.from = from,
                   .to = name_of(to),
                   .text = std::move(text),
                   .mark = std::string(mark),
                   .chosen = message.chosen});
}

void Trace::say(std::string_view who, std::string_view what) {
  done_.push_back({.who = std::string(who), .text = std::string(what), .covered_by = {}});
}

void Trace::name(const Value& value) {
  values_.insert_or_assign(value.digest(), to_text(value));
}

std::string Trace::value_text(std::uint64_t flags, std::uint64_t digest) const {
  const auto type = static_cast<ValueType>(flags >> 8 & 0xff);
  const bool is_list = (flags & 4) != 0;
  if (type == ValueType::kNop && !is_list) return (flags & 2) != 0 ? "tombstone" : "nop";
  const auto named = values_.find(digest);
  return named == values_.end() ? "?" : named->second;
}

std::string Trace::fill(std::string_view text, const sim::TraceEvent& event) const {
  fmt::dynamic_format_arg_store<fmt::format_context> named;
  const std::uint64_t* value = event.words.begin();
  for (const EventWord& word : find_event(event.kind)->words) {
    named.push_back(fmt::arg(std::string(word.name).c_str(), word_text(word.type, *value)));
    if (word.type == WordType::kFlags) {
      named.push_back(fmt::arg("value", value_text(value[0], value[1])));
    }
    if (word.name == "position") {
      named.push_back(fmt::arg(
          "at", *value == kNoPosition ? std::string() : fmt::format(" position={}", *value)));
    }
    ++value;
  }
  named.push_back(fmt::arg("text", event.bytes));
  return fmt::vformat(text, named);
}

// --- The members' actions.

void Trace::on_event(const sim::TraceEvent& event) {
  if (shown_ == Shown::kNo) return;
  HOLDFAST_CHECK(event.words.size() == find_event(event.kind)->words.size(), event.kind);
  const Sentence sentence = sentence_of(event);
  if (sentence.text.empty()) return;
  done_.push_back({.who = name_of(event.node),
                   .text = fill(sentence.text, event),
                   .covered_by = fill(sentence.covered_by, event)});
}

std::uint32_t Trace::life(NodeId node) const {
  const auto found = lives_.find(node);
  return found == lives_.end() ? 0 : found->second;
}

void Trace::on_life(const sim::LifeNote& note) {
  if (note.moment == sim::LifeMoment::kBooted) {
    lives_[note.node] = note.life;
  } else if (note.moment == sim::LifeMoment::kPowerLost ||
             note.moment == sim::LifeMoment::kKilled || note.moment == sim::LifeMoment::kStopped) {
    lives_.erase(note.node);
  }
  if (shown_ == Shown::kNo) return;
  end_step();
  const std::string who = name_of(note.node);
  switch (note.moment) {
    case sim::LifeMoment::kBooted:
      say(who, "boots");
      return;
    case sim::LifeMoment::kPowerLost:
      say(who, "loses power");
      return;
    case sim::LifeMoment::kKilled:
    case sim::LifeMoment::kStopped:
      say(who, "is down");
      return;
    case sim::LifeMoment::kWiped:
      say(who, "has lost its disk");
      return;
    case sim::LifeMoment::kResumed:
    case sim::LifeMoment::kPaused:
      return;
  }
}

// --- Building the lines.

bool Trace::covered(std::string_view text) {
  if (text.empty()) return false;
  const auto message = std::find_if(sent_.begin(), sent_.end(), [&](const Sent& each) {
    return !each.says_done && says(each.text, text);
  });
  if (message == sent_.end()) return false;
  message->says_done = true;
  return true;
}

void Trace::end_step() {
  for (const Done& each : std::exchange(done_, {})) {
    if (!covered(each.covered_by)) line(each.who, each.text);
  }
  for (const Sent& each : std::exchange(sent_, {})) {
    std::string text = each.text;
    ChosenUpto& told = chosen_[each.from];
    if (each.chosen != told) {
      told = each.chosen;
      // A frame also says up to which position the log is chosen, and under which ballot.  Ballot 0
      // there only means that the sender has restarted, so it is not shown.
      if (told.ballot != Ballot{})
        text += fmt::format(" chosen=({}, {})", to_text(told.ballot), told.upto.value);
    }
    if (!each.mark.empty()) text += "  (" + each.mark + ")";
    line(fmt::format("{} -> {}", name_of(each.from), each.to), text);
  }
}

void Trace::line(std::string_view who, std::string_view what) {
  HOLDFAST_REQUIRE(world_ != nullptr);
  const Duration pause = world_->now() - last_line_;
  if (pause >= kPauseShown && shown_ == Shown::kYes) {
    lines_.push_back(fmt::format("... {} ms later", pause.ns() / 1'000'000));
  }
  last_line_ = world_->now();
  lines_.push_back(fmt::format("{:<{}}{}", who, kWhoWidth, what));
}

std::vector<std::string> Trace::take() {
  end_step();
  last_line_ = world_->now();
  return std::exchange(lines_, {});
}

}  // namespace holdfast::scenarios::script
