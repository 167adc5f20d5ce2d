#include "scenarios/script/frame_text.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/model/text.h"

namespace holdfast::scenarios::script {
namespace {

constexpr std::array<std::string_view, std::variant_size_v<Message>> kKinds{"promise",
                                                                            "promised",
                                                                            "write",
                                                                            "written",
                                                                            "learned",
                                                                            "fetch",
                                                                            "fetched",
                                                                            "recover",
                                                                            "recovered",
                                                                            "chosen",
                                                                            "heartbeat",
                                                                            "heard",
                                                                            "canvass",
                                                                            "canvassed",
                                                                            "handover",
                                                                            "close",
                                                                            "watermark",
                                                                            "recall",
                                                                            "recalled"};

constexpr std::array<std::string_view, std::variant_size_v<LineBody>> kLineKinds{
    "next", "fed", "standing", "stands", "end", "ended"};

std::string at(const std::optional<Position>& position) {
  return position ? fmt::format(" position={}", position->value) : std::string();
}

// Returns an empty string for a log that was never truncated.
std::string begin_text(const Begin& begin) {
  if (begin.position == Position{0} && !begin.made_at) return {};
  const std::string text = fmt::format(" begin={}", begin.position.value);
  return begin.made_at ? text + fmt::format(" begin_at={}", begin.made_at->value) : text;
}

// A learned action is shown without its ballots, because only the chosen value still matters.
std::string outcome(const Action& action) {
  return fmt::format("position={} is {}", action.position.value, to_text(*action.value));
}

std::string body_text(const PromiseRequest& m) {
  if (m.whole) {
    return fmt::format("confirm ballot={} everything upto={}", to_text(m.ballot), m.settles->value);
  }
  if (m.settles) return fmt::format("settle ballot={} end={}", to_text(m.ballot), m.settles->value);
  return fmt::format("promise ballot={}{}", to_text(m.ballot), at(m.position));
}

std::string body_text(const PromiseReply& m) {
  switch (m.answer) {
    case Answer::kAccept:
      if (!m.position) {
        return fmt::format(
            "promised ballot={} end={}{}", to_text(m.ballot), m.end.value, begin_text(m.begin));
      }
      if (!m.action) return fmt::format("promised ballot={}{}", to_text(m.ballot), at(m.position));
      if (m.action->learned) return "learned already: " + outcome(*m.action);
      return fmt::format("promised ballot={}{} voted=({}, {})",
                         to_text(m.ballot),
                         at(m.position),
                         to_text(m.action->performed),
                         to_text(*m.action->value));
    case Answer::kReject:
      return fmt::format(
          "promise refused{}: promised ballot={}", at(m.position), to_text(m.ballot));
    case Answer::kIgnored:
      return fmt::format("promise ignored{}: no voter", at(m.position));
    case Answer::kTruncated:
      return fmt::format("truncated:{}{}", at(m.position), begin_text(m.begin));
  }
  HOLDFAST_UNREACHABLE("answer");
}

std::string body_text(const WriteRequest& m) {
  std::string text =
      fmt::format("write ballot={} position={}", to_text(m.ballot), m.position.value);
  const char* separator = " ";
  for (const Value& value : m.values())
    text += std::exchange(separator, ", ") + to_text(value);
  return text;
}

std::string body_text(const WriteReply& m) {
  switch (m.answer) {
    case Answer::kAccept:
      if (m.learned) return "learned already: " + outcome(*m.learned);
      return fmt::format("accepted ballot={} position={}{}",
                         to_text(m.ballot),
                         m.position.value,
                         m.more == 0 ? "" : fmt::format(" to {}", m.last().value));
    case Answer::kReject:
      return fmt::format(
          "write refused position={}: promised ballot={}", m.position.value, to_text(m.ballot));
    case Answer::kIgnored:
      return fmt::format("write ignored position={}: no voter{}",
                         m.position.value,
                         m.more == 0 ? "" : fmt::format(", the same up to {}", m.last().value));
    case Answer::kTruncated:
      return fmt::format("truncated: position={}{}", m.position.value, begin_text(m.begin));
  }
  HOLDFAST_UNREACHABLE("answer");
}

std::string body_text(const Learned& m) {
  return "learned " + outcome(m.action);
}

std::string body_text(const FetchRequest& m) {
  return fmt::format("fetch from={} to={}", m.from.value, m.to.value);
}

std::string body_text(const FetchReply& m) {
  std::string text = m.upto < m.from
                         ? fmt::format("fetched from={} nothing", m.from.value)
                         : fmt::format("fetched from={} to={}", m.from.value, m.upto.value);
  text += begin_text(m.begin);
  if (m.actions.empty()) return text + (m.upto < m.from ? "" : ": none learned");
  std::string_view separator = ": ";
  for (const Action& action : m.actions) {
    text += separator;
    text += fmt::format("{} {}", action.position.value, to_text(*action.value));
    separator = ", ";
  }
  return text;
}

std::string body_text(const RecoverRequest& m) {
  if (!m.registering) return "recover";
  return fmt::format(
      "recover registering={}{}", m.registering->value, m.about_to_vote ? " about to vote" : "");
}

std::string body_text(const RecoverReply& m) {
  if (m.status != Status::kVoting) return fmt::format("recovered {}", status_name(m.status));
  return fmt::format("recovered VOTING promised={} end={}{}",
                     to_text(m.promised),
                     m.end.value,
                     begin_text(m.begin));
}

std::string body_text(const ChosenNotice&) {
  return "chosen";
}

std::string body_text(const Heartbeat& m) {
  return fmt::format("{} ballot={}", m.elected ? "coordinates" : "is running", to_text(m.ballot));
}

std::string body_text(const HeartbeatReply& m) {
  return fmt::format("heard promised={}{}", to_text(m.promised), m.ready ? " ready" : "");
}

std::string body_text(const CanvassRequest&) {
  return "would you support me?";
}

std::string body_text(const CanvassReply& m) {
  std::string text = m.supports ? "yes" : "no";
  text += fmt::format(" promised={}", to_text(m.promised));
  if (m.coordinator != NodeId{}) {
    text += fmt::format(" coordinator=n{} of {}", m.coordinator.value, to_text(m.ballot));
  }
  return text;
}

std::string body_text(const HandOver& m) {
  return fmt::format("take over from ballot={}", to_text(m.ballot));
}

std::string body_text(const CloseRequest& m) {
  return fmt::format("close upto={}", m.upto.value);
}

std::string watermark_text(const Watermark& m) {
  return fmt::format(
      "incarnation={} promised={} end={}", m.incarnation.value, to_text(m.promised), m.end.value);
}

std::string body_text(const WatermarkNotice& m) {
  return "my disk has " + watermark_text(m.watermark);
}

std::string body_text(const RecallRequest&) {
  return "what do you remember of me?";
}

std::string body_text(const RecallReply& m) {
  if (m.watermark) return "your disk had " + watermark_text(*m.watermark);
  return m.mark ? "I have a mark of you" : "nothing of you";
}

std::string body_text(const FeedRequest& m) {
  return fmt::format(
      "what comes next? from={}{}", m.from.value, m.last_resort ? " nobody else tells me" : "");
}

std::string body_text(const FeedReply& m) {
  switch (m.refusal) {
    case FeedRefusal::kNone:
      return body_text(m.learned);
    case FeedRefusal::kCoordinates:
      return "ask another member: I coordinate";
    case FeedRefusal::kFull:
      return "ask another member: I have too many listeners";
    case FeedRefusal::kNotVoting:
      return "ask another member: I do not vote, and learn from nobody";
    case FeedRefusal::kCircle:
      return "ask another member: I learn from you";
    case FeedRefusal::kTooDeep:
      return "ask another member: I am too far from the members";
    case FeedRefusal::kOutOfDate:
      return "ask another member: I have heard of no coordinator for long";
    case FeedRefusal::kSentAway:
      return "ask another member: an administrator has sent you away";
  }
  HOLDFAST_UNREACHABLE("refusal");
}

std::string body_text(const StandingRequest& m) {
  if (m.id == NodeId{}) return "who are you?";
  return fmt::format("who are you? you would be n{}", m.id.value);
}

std::string body_text(const StandingReply& m) {
  return fmt::format("{}, has everything below {}", status_name(m.status), m.missing.value);
}

std::string body_text(const BarrierRequest&) {
  return "how far must a read go?";
}

std::string body_text(const BarrierReply& m) {
  if (!m.is_known) return "ask another member how far to read";
  return m.upto ? fmt::format("read up to {}", m.upto->value) : "the log is empty";
}

}  // namespace

std::string_view kind_of(const Message& message) {
  return kKinds[message.index()];
}

std::string_view kind_of(const LineBody& message) {
  return kLineKinds[message.index()];
}

bool is_kind(std::string_view name) {
  return std::find(kKinds.begin(), kKinds.end(), name) != kKinds.end() ||
         std::find(kLineKinds.begin(), kLineKinds.end(), name) != kLineKinds.end();
}

std::string all_kinds() {
  return fmt::format("{}, {}", fmt::join(kKinds, ", "), fmt::join(kLineKinds, ", "));
}

std::string to_text(Ballot ballot) {
  return ballot_text(ballot, BallotText::kShort);
}

std::string to_text(const Value& value) {
  return value_text(value, ValueText::kBytes);
}

std::string to_text(const Action& action) {
  std::string text =
      fmt::format("position={} promised={}", action.position.value, to_text(action.promised));
  if (action.performed != Ballot{}) text += " performed=" + to_text(action.performed);
  if (action.value) text += " " + to_text(*action.value);
  return text;
}

std::string to_text(const Message& message) {
  return std::visit([](const auto& each) { return body_text(each); }, message);
}

std::string to_text(const LineBody& message) {
  return std::visit([](const auto& each) { return body_text(each); }, message);
}

}  // namespace holdfast::scenarios::script
