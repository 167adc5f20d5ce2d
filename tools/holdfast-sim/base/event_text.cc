#include "tools/holdfast-sim/base/event_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/client/codec.h"
#include "protocol/link/mesh.h"
#include "protocol/link/pacer.h"
#include "protocol/log.h"
#include "protocol/model/messages.h"
#include "protocol/model/non_voter_messages.h"
#include "protocol/model/replica_store.h"
#include "protocol/model/text.h"
#include "protocol/paxos/coordinator.h"

#include "sim/network/sim_non_voter_network.h"
#include "sim/network/streams.h"
#include "sim/plan/text.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/service_text.h"

namespace holdfast::tools {
namespace {

std::string position_text(std::uint64_t word) {
  return word == kNoPosition ? "none" : std::to_string(word);
}

std::string_view answer_text(Answer answer) {
  switch (answer) {
    case Answer::kAccept:
      return "accept";
    case Answer::kReject:
      return "reject";
    case Answer::kIgnored:
      return "ignored";
    case Answer::kTruncated:
      return "truncated";
  }
  return "unknown answer";
}

std::string_view outcome_text(Outcome outcome) {
  switch (outcome) {
    case Outcome::kOk:
      return "ok";
    case Outcome::kFailed:
      return "failed";
    case Outcome::kUnknown:
      return "unknown";
  }
  return "unknown outcome";
}

std::string_view store_error_text(StoreError::Kind kind) {
  switch (kind) {
    case StoreError::Kind::kIo:
      return "I/O error";
    case StoreError::Kind::kFull:
      return "disk full";
    case StoreError::Kind::kCorrupt:
      return "corrupt";
    case StoreError::Kind::kLocked:
      return "locked";
    case StoreError::Kind::kForeign:
      return "foreign";
    case StoreError::Kind::kConflict:
      return "conflict with another member";
  }
  return "unknown error";
}

// Returns the label that is printed before the field `name` of a trace event.
std::string label_of(EventKind kind, std::string_view name) {
  if (kind == EventKind::kHandedOver && name == "member") return "to member ";
  if (kind == EventKind::kLearned && name == "truncate_to") return "truncates to ";
  return std::string(name) + " ";
}

std::string word_text(EventKind kind, const EventWord& word, std::uint64_t value) {
  switch (word.type) {
    case WordType::kStatus:
      return std::string(status_name(static_cast<Status>(value)));
    case WordType::kAnswer:
      return std::string(answer_text(static_cast<Answer>(value)));
    case WordType::kOutcome:
      return std::string(outcome_text(static_cast<Outcome>(value)));
    case WordType::kFailure:
      return std::string(failure_text(static_cast<Failure>(value)));
    case WordType::kStoreError:
      return std::string(store_error_text(static_cast<StoreError::Kind>(value)));
    case WordType::kReadError:
      return std::string(read_error_text(static_cast<ReadError::Kind>(value)));
    case WordType::kPosition:
    case WordType::kPositionOrNone:
      return label_of(kind, word.name) + position_text(value);
    case WordType::kBallot:
      return label_of(kind, word.name) + ballot_text({value});
    case WordType::kDigest:
    case WordType::kBootNonce:
      return label_of(kind, word.name) + hash_text(value);
    case WordType::kNumber:
    case WordType::kYesOrNo:
    case WordType::kMember:
    case WordType::kIncarnation:
    case WordType::kOperation:
      return label_of(kind, word.name) + std::to_string(value);
    // A log value's flags are normally printed together with the next field, the value's digest.
    // This case is reached only if the event lacks that digest, and prints the flags as a number.
    case WordType::kFlags:
      return std::to_string(value);
  }
  HOLDFAST_UNREACHABLE("type of a word");
}

// Formats the flags and the digest of a value, for example as "append 5d0e0c1a, learned".
std::string named_value_text(std::uint64_t flags, std::uint64_t digest) {
  const std::string_view type =
      type_name(static_cast<ValueType>(flags >> 8 & 0xff), Letters::kLower);
  return fmt::format("{} {}{}{}",
                     type.empty() ? "value of unknown type" : type,
                     hash_text(digest),
                     (flags & 2) != 0 ? ", tombstone" : "",
                     (flags & 1) != 0 ? ", learned" : "");
}

// Formats a bit set of member ids, for example as "ids 1 2 70".
std::string ids_text(std::span<const std::uint64_t> bits) {
  std::string text = "ids";
  for (std::size_t id = 0; id < bits.size() * 64; ++id)
    if ((bits[id / 64] >> id % 64 & 1) != 0) text += fmt::format(" {}", id);
  return text;
}

// `words` are the numeric fields of a trace event.  Returns the name and type of each field that
// both `words` and the definition of `kind` have.
std::span<const EventWord> known_words(EventKind kind, std::span<const std::uint64_t> words) {
  const EventInfo* const event = find_event(kind);
  if (event == nullptr) return {};
  return event->words.first(std::min(event->words.size(), words.size()));
}

// --- text for the messages between members

std::string maybe_text(const std::optional<Position>& position) {
  return position ? std::to_string(position->value) : "none";
}

std::string begin_text(const Begin& begin) {
  return fmt::format("begin {} (made at {})", begin.position.value, maybe_text(begin.made_at));
}

std::string action_text(const Action& action) {
  return fmt::format("{}{} {} by {}",
                     action.learned ? "learned " : "",
                     action.position.value,
                     action.value ? value_text(*action.value) : "no value",
                     ballot_text(action.performed));
}

std::string body_text(const PromiseRequest& body) {
  if (body.settles) {
    return fmt::format("settle? ballot {}, end {}", ballot_text(body.ballot), body.settles->value);
  }
  return fmt::format(
      "promise? ballot {}, position {}", ballot_text(body.ballot), maybe_text(body.position));
}

std::string body_text(const PromiseReply& body) {
  std::string text = fmt::format("promise! {}, ballot {}, position {}, end {}, {}",
                                 answer_text(body.answer),
                                 ballot_text(body.ballot),
                                 maybe_text(body.position),
                                 body.end.value,
                                 begin_text(body.begin));
  return body.action ? text + ", has " + action_text(*body.action) : text;
}

std::string body_text(const WriteRequest& body) {
  std::string text =
      fmt::format("write? ballot {}, position {}", ballot_text(body.ballot), body.position.value);
  for (const Value& value : body.values())
    text += ", " + value_text(value);
  return text;
}

std::string body_text(const WriteReply& body) {
  std::string text = fmt::format("write! {}, ballot {}, position {}",
                                 answer_text(body.answer),
                                 ballot_text(body.ballot),
                                 body.position.value);
  if (body.more != 0) text += fmt::format(" to {}", body.last().value);
  if (body.answer == Answer::kTruncated) text += ", " + begin_text(body.begin);
  return body.learned ? text + ", has " + action_text(*body.learned) : text;
}

std::string body_text(const Learned& body) {
  return "learned: " + action_text(body.action);
}

std::string body_text(const FetchRequest& body) {
  return fmt::format("fetch? from {}, to {}", body.from.value, body.to.value);
}

std::string body_text(const FetchReply& body) {
  return fmt::format("fetch! from {}, up to {}, {} actions, {}",
                     body.from.value,
                     body.upto.value,
                     body.actions.size(),
                     begin_text(body.begin));
}

std::string body_text(const RecoverRequest& body) {
  if (!body.registering) return "recover?";
  return fmt::format("recover? registering incarnation {}{}",
                     body.registering->value,
                     body.about_to_vote ? ", about to vote" : "");
}

std::string body_text(const RecoverReply& body) {
  return fmt::format("recover! {}, {}, end {}, promised {}",
                     status_name(body.status),
                     begin_text(body.begin),
                     body.end.value,
                     ballot_text(body.promised));
}

std::string body_text(const ChosenNotice&) {
  return "chosen";
}

std::string body_text(const Heartbeat& body) {
  return fmt::format(
      "{} {}", body.elected ? "coordinator of" : "candidate of", ballot_text(body.ballot));
}

std::string body_text(const HeartbeatReply& body) {
  return fmt::format(
      "heard! promised {}{}", ballot_text(body.promised), body.ready ? ", ready" : "");
}

std::string body_text(const CanvassRequest&) {
  return "canvass?";
}

std::string body_text(const CanvassReply& body) {
  return fmt::format("canvass! {}, promised {}, coordinator {} of {}",
                     body.supports ? "yes" : "no",
                     ballot_text(body.promised),
                     body.coordinator.value,
                     ballot_text(body.ballot));
}

std::string body_text(const FeedRequest& body) {
  return fmt::format("feed? from {}{}{}",
                     body.from.value,
                     body.last_resort ? ", even by a coordinator" : "",
                     body.without_entries ? ", without entries" : "");
}

std::string body_text(const FeedReply& body) {
  switch (body.refusal) {
    case FeedRefusal::kNone:
      return "feed! " + body_text(body.learned);
    case FeedRefusal::kCoordinates:
      return "feed! no: coordinates";
    case FeedRefusal::kFull:
      return "feed! no: full";
    case FeedRefusal::kNotVoting:
      return "feed! no: does not vote, and learns from nobody";
    case FeedRefusal::kCircle:
      return "feed! no: learns from the one that asks";
    case FeedRefusal::kTooDeep:
      return "feed! no: too far from the members";
    case FeedRefusal::kOutOfDate:
      return "feed! no: has heard of no coordinator for long";
    case FeedRefusal::kSentAway:
      return "feed! no: sent away by an administrator";
  }
  return "feed! ?";
}

std::string body_text(const StandingRequest& body) {
  return fmt::format("standing? to join as {}", body.id.value);
}

std::string body_text(const StandingReply& body) {
  return fmt::format("standing! {}, member {}, has everything below {}",
                     status_name(body.status),
                     body.id.value,
                     body.missing.value);
}

std::string body_text(const BarrierRequest&) {
  return "barrier?";
}

std::string body_text(const BarrierReply& body) {
  if (!body.is_known) return "barrier! no";
  return body.upto ? fmt::format("barrier! up to {}", body.upto->value)
                   : "barrier! the log is empty";
}

std::string body_text(const HandOver& body) {
  return fmt::format("hand over from {}", ballot_text(body.ballot));
}

std::string body_text(const CloseRequest& body) {
  return fmt::format("close up to {}", body.upto.value);
}

std::string watermark_text(const Watermark& watermark) {
  return fmt::format("incarnation {}, promise {}, end {}",
                     watermark.incarnation.value,
                     ballot_text(watermark.promised),
                     watermark.end.value);
}

std::string body_text(const WatermarkNotice& body) {
  return "watermark: " + watermark_text(body.watermark);
}

std::string body_text(const RecallRequest&) {
  return "recall?";
}

std::string body_text(const RecallReply& body) {
  return "recall! " + (body.watermark ? watermark_text(*body.watermark) : "nothing");
}

// --- text for the fields that every message carries

std::string known_text(const ChosenUpto& chosen) {
  if (chosen.ballot.value == 0) return "";
  return fmt::format(", chosen up to {} by {}", chosen.upto.value, ballot_text(chosen.ballot));
}

std::string list_text(const MemberListPtr& list) {
  if (!list) return "";
  std::string ids;
  for (const ListedMember& member : list->members)
    ids += fmt::format(" {}", member.id.value);
  return fmt::format(", list {}:{}", list->version, ids);
}

// --- the positions and the ballot that a message concerns

Topic about(const std::optional<Position>& position, std::optional<Ballot> ballot = {}) {
  Topic subject{.ballot = ballot};
  if (position) subject.positions = Interval{*position, *position};
  return subject;
}

// A Topic holds the log positions and the ballot that a message concerns.  An empty range of
// positions gives a Topic without positions.
Topic about(Position from, Position to) {
  Topic subject;
  if (from <= to) subject.positions = Interval{from, to};
  return subject;
}

Topic subject_of_body(const PromiseRequest& body) {
  return about(body.position, body.ballot);
}

Topic subject_of_body(const PromiseReply& body) {
  return about(body.position, body.ballot);
}

template <typename Writes>
Topic about_writes(const Writes& body) {
  Topic subject = about(body.position, body.ballot);
  subject.positions = Interval{body.position, body.last()};
  return subject;
}

Topic subject_of_body(const WriteRequest& body) {
  return about_writes(body);
}

Topic subject_of_body(const WriteReply& body) {
  return about_writes(body);
}

Topic subject_of_body(const Learned& body) {
  return about(body.action.position, body.action.performed);
}

Topic subject_of_body(const FetchRequest& body) {
  return about(body.from, body.to);
}

Topic subject_of_body(const FetchReply& body) {
  return about(body.from, body.upto);
}

Topic subject_of_body(const CloseRequest& body) {
  return about(body.upto);
}

Topic subject_of_body(const RecoverReply& body) {
  return {.ballot = body.promised};
}

Topic subject_of_body(const HeartbeatReply& body) {
  return {.ballot = body.promised};
}

// This overload covers the remaining messages, which concern only a ballot, or nothing.
template <typename Body>
Topic subject_of_body(const Body& body) {
  if constexpr (requires { body.ballot; }) return {.ballot = body.ballot};
  return {};
}

}  // namespace

std::string event_line(std::string_view time,
                       EventKind kind,
                       std::span<const std::uint64_t> words,
                       std::string_view bytes) {
  return fmt::format("{:>14}  {:<18} {}{}{}",
                     time,
                     event_name(kind),
                     words_text(kind, words),
                     bytes.empty() ? "" : ": ",
                     printable_line(bytes));
}

std::string words_text(EventKind kind, std::span<const std::uint64_t> words) {
  const std::span<const EventWord> known = known_words(kind, words);
  std::string text;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i > 0) text += ", ";
    if (i >= known.size()) {
      text += std::to_string(words[i]);
    } else if (known[i].name == "ids") {
      // All remaining words of the event form one bit set of member ids.
      return text + ids_text(words.subspan(i, known.size() - i));
    } else if (known[i].type == WordType::kFlags && i + 1 < known.size()) {
      text += named_value_text(words[i], words[i + 1]);
      ++i;
    } else {
      text += word_text(kind, known[i], words[i]);
    }
  }
  return text;
}

std::string frame_text(Codec& codec, std::string_view frame) {
  const auto any_body = [](const auto& body) { return body_text(body); };
  const bool is_segment = sim::Streams::payload_of(frame).has_value();
  const auto unreadable = [&](const CodecError& error) {
    // A connection cuts a large frame into segments, and none of them can be decoded alone.
    if (is_segment) return fmt::format("{} bytes: not a whole frame", frame.size());
    return fmt::format("{} bytes: {}", frame.size(), error.text);
  };
  if (const auto message = decode_service_message(frame)) return service_text(*message);
  auto of_listener = sim::SimNonVoterNetwork::payload_of(frame);
  if (const auto said = sim::Streams::payload_of(frame)) {
    if (said->empty()) return "upkeep of a connection";
    if (*said == protocol_client::kProgressFrame) return "a report that a request moves";
    if (said->starts_with(protocol_link::kReportPrefix)) return "a report of the service";
    if (std::string paced = protocol_link::Pacer::describe(*said); !paced.empty()) return paced;
    frame = *said;
    if (codec.decode_line(frame)) of_listener = frame;
  }
  if (of_listener) {
    const auto message = codec.decode_line(*of_listener);
    if (!message) return unreadable(message.error());
    return "on a listener's connection: " + std::visit(any_body, message->body) +
           known_text(message->chosen) + list_text(message->list);
  }
  const auto envelope = codec.decode(frame);
  if (!envelope) return unreadable(envelope.error());
  std::string text = std::visit(any_body, envelope->body);
  if (envelope->request.value != 0) text += fmt::format(", request {}", envelope->request.value);
  return text + known_text(envelope->chosen) + list_text(envelope->list);
}

Topic topic_of(EventKind kind, std::span<const std::uint64_t> words) {
  Topic subject;
  std::optional<Position> from;
  const std::span<const EventWord> known = known_words(kind, words);
  for (std::size_t i = 0; i < known.size(); ++i) {
    const auto& [name, type] = known[i];
    if (type == WordType::kBallot && words[i] != 0 && !subject.ballot) {
      subject.ballot = Ballot{words[i]};
    }
    if (words[i] == kNoPosition) continue;
    const Position position{words[i]};
    if (name == "position") subject.positions = Interval{position, position};
    if (name == "from") from = position;
    if (name == "to" && from && *from <= position) subject.positions = Interval{*from, position};
  }
  return subject;
}

Topic topic_of(Codec& codec, std::string_view frame) {
  if (const auto message = decode_service_message(frame)) return {.positions = message->positions};
  const auto envelope = codec.decode(sim::Streams::payload_of(frame).value_or(frame));
  if (!envelope) return {};
  Topic subject =
      std::visit([](const auto& body) { return subject_of_body(body); }, envelope->body);
  if (subject.ballot == Ballot{}) subject.ballot.reset();
  return subject;
}

std::optional<Ballot> parse_ballot(std::string_view text) {
  const std::size_t first = text.find('.');
  if (first == std::string_view::npos) {
    const auto number = sim::parse_unsigned(text);
    return number ? std::optional(Ballot{*number}) : std::nullopt;
  }
  const std::size_t second = text.find('.', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  const auto round = sim::parse_unsigned(text.substr(0, first));
  const auto incarnation = sim::parse_unsigned(text.substr(first + 1, second - first - 1));
  const auto id = sim::parse_unsigned(text.substr(second + 1));
  if (!round || *round > Ballot::kRoundMax || !incarnation || *incarnation > 0xffff || !id ||
      *id > 0xff) {
    return std::nullopt;
  }
  return Ballot::of(
      *round, static_cast<std::uint16_t>(*incarnation), NodeId{static_cast<std::uint8_t>(*id)});
}

}  // namespace holdfast::tools
