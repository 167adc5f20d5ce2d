#include "tools/holdfast-sim/explain/request_lines.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "protocol/model/action.h"
#include "protocol/model/events.h"

#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

// A message that travels at least this long is shown with the time of its arrival.
constexpr Duration kSlowMessage = Duration::milliseconds(50);

bool is_request(const ServiceMessage& message) {
  return message.kind == ServiceMessage::Kind::kRequest ||
         message.kind == ServiceMessage::Kind::kForwarded;
}

bool is_answer(const ServiceMessage& message) {
  return message.kind == ServiceMessage::Kind::kAnswer ||
         message.kind == ServiceMessage::Kind::kError;
}

}  // namespace

void RequestLines::on_event(const sim::TraceEvent& event) {
  const EventInfo* const info = find_event(event.kind);
  if (info == nullptr || info->words.empty() || info->words.front().name != "op") return;
  const std::uint64_t* const words = event.words.begin();
  Operation& operation = operations_[words[0]];
  operation.events.push_back(event.sequence);
  if (event.kind == EventKind::kAppendCalled) operation.digest = words[1];
  if (event.kind == EventKind::kTruncateCalled)
    operation.digest = Value::truncate({words[1]}).digest();
  // A client records these two kinds of events at the instant at which the server's answer arrives,
  // so the operation is linked below to the answer that arrived last.
  if (event.kind != EventKind::kReadCalled && event.kind != EventKind::kBarrierReturned) return;
  if (!latest_answer_) return;
  const Sent& answer = sent_[*latest_answer_];
  if (answer.to == event.node && answer.arrived == event.at) operation.answer = latest_answer_;
}

bool RequestLines::on_frame(const sim::FrameNote& note, std::size_t index) {
  const std::uint64_t hash = hash_bytes(*note.frame);
  if (const auto known = by_hash_.find(hash); known != by_hash_.end()) {
    Sent& sent = sent_[known->second];
    if (note.moment != sim::FrameMoment::kDelivered || sent.arrived) return false;
    sent.arrived = note.at;
    if (is_answer(sent.message)) latest_answer_ = known->second;
    return false;
  }
  if (note.moment != sim::FrameMoment::kSent) return false;
  const auto message = decode_service_message(*note.frame);
  if (!message) return false;
  Sent sent{.message = *message, .index = index, .at = note.at, .from = note.from, .to = note.to};
  const std::pair key(message->connection, message->id);
  if (is_request(*message)) {
    unanswered_[key] = sent_.size();
  } else if (is_answer(*message)) {
    const auto request = unanswered_.extract(key);
    if (request.empty()) return false;
    sent.partner = request.mapped();
    sent_[request.mapped()].partner = sent_.size();
  } else if (message->kind != ServiceMessage::Kind::kRefusal) {
    return false;
  }
  by_hash_[hash] = sent_.size();
  sent_.push_back(std::move(sent));
  return true;
}

RequestLines::Concerns RequestLines::concerns_of(const ViolationRecord& failure) const {
  std::set<std::string> events = numbers_after("#", failure.text);
  events.insert(std::to_string(failure.event));
  std::set<std::string> numbers;
  for (const char* const noun : {"operation ", "operations ", "read ", "barrier "})
    numbers.merge(numbers_after(noun, failure.text));
  const auto is_named_event = [&](std::uint64_t event) {
    return events.contains(std::to_string(event));
  };
  Concerns concerns;
  for (const auto& [number, operation] : operations_) {
    const std::string digest = fmt::format("{:016x}", operation.digest.value_or(0));
    // lint: allow(error-text) this only shows the lines about a value that the message names
    const bool has_named_value = operation.digest && failure.text.find(digest) != std::string::npos;
    if (!has_named_value && !numbers.contains(std::to_string(number)) &&
        std::ranges::none_of(operation.events, is_named_event)) {
      continue;
    }
    if (operation.digest) concerns.digests.insert(*operation.digest);
    if (operation.answer) concerns.answers.insert(*operation.answer);
  }
  const std::set<std::string> positions = numbers_after("position ", failure.text);
  for (const Sent& sent : sent_) {
    if (!sent.message.digest || !sent.partner) continue;
    const std::optional<Interval>& written = sent_[*sent.partner].message.positions;
    for (std::size_t i = 0; written && i <= sent.message.more_digests.size(); ++i) {
      if (positions.contains(std::to_string(written->first.value + i)))
        concerns.digests.insert(*sent.message.digest);
    }
  }
  return concerns;
}

// Returns whether a message appears in the failure report even if it does not concern the failure.
// That holds for failed or unanswered writes, administrative requests, and refusals.
bool RequestLines::is_shown_anyway(const Sent& sent) const {
  if (sent.message.purpose == ServiceMessage::Purpose::kWrite)
    return !sent.partner || sent_[*sent.partner].message.kind == ServiceMessage::Kind::kError;
  return sent.message.purpose == ServiceMessage::Purpose::kAdministration ||
         sent.message.kind == ServiceMessage::Kind::kRefusal;
}

RequestLines::Line RequestLines::line_for(const Sent& sent, bool concerns_failure) const {
  std::string text = sent.message.text + sent.message.details;
  if (is_answer(sent.message)) text = sent_[*sent.partner].message.text + ": " + text;
  if (!sent.arrived) {
    text += "; has not arrived";
  } else if (*sent.arrived - sent.at >= kSlowMessage) {
    text += "; arrives at " + seconds_text(sent.arrived->ns());
  }
  return {.index = sent.index,
          .at = sent.at,
          .from = sent.from,
          .to = sent.to,
          .what = kind_text(sent.message.kind),
          .text = std::move(text),
          .concerns_failure = concerns_failure};
}

std::vector<RequestLines::Line> RequestLines::select(const ViolationRecord& failure) const {
  struct Repetition {
    std::size_t line = 0;
    std::size_t count = 0;
    Instant last;
  };

  const Concerns concerns = concerns_of(failure);
  std::vector<Line> lines;
  // Repeated errors are grouped by the two machines, the request and the error.
  std::map<std::tuple<NodeId, NodeId, std::string, std::string>, Repetition> errors;
  for (const Sent& sent : sent_) {
    if (is_answer(sent.message)) continue;
    const auto is_concerned = [&](std::uint64_t digest) {
      return concerns.digests.contains(digest);
    };
    const bool concerns_failure = std::ranges::any_of(sent.message.more_digests, is_concerned) ||
                                  (sent.message.digest && is_concerned(*sent.message.digest)) ||
                                  (sent.partner && concerns.answers.contains(*sent.partner));
    if (!concerns_failure && !is_shown_anyway(sent)) continue;
    const Sent& end = sent.partner ? sent_[*sent.partner] : sent;
    if (end.message.kind == ServiceMessage::Kind::kError ||
        end.message.kind == ServiceMessage::Kind::kRefusal) {
      Repetition& repeats = errors[{sent.from, sent.to, sent.message.text, end.message.text}];
      repeats.last = end.at;
      if (repeats.count++ > 0) continue;
      repeats.line = lines.size() + (sent.partner ? 1 : 0);
    }
    lines.push_back(line_for(sent, concerns_failure));
    if (sent.partner) lines.push_back(line_for(end, concerns_failure));
  }
  for (const auto& [error, repeats] : errors) {
    if (repeats.count == 1) continue;
    lines[repeats.line].text +=
        fmt::format("; {} times until {}", repeats.count, seconds_text(repeats.last.ns()));
  }
  return lines;
}

}  // namespace holdfast::tools
