#include "scenarios/subjects/machines/story.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace holdfast::testing {
namespace {

using sim::FaultKind;

// A timeline with more than kLinesMax lines is cut to the lines that concern the failure.
constexpr std::size_t kLinesMax = 24;
constexpr std::size_t kTailLines = 9;
constexpr std::size_t kReasonMax = 200;

std::string span_text(Duration span) {
  const std::int64_t us = span.ns() / 1000;
  return us < 1000 ? fmt::format("{} us", us) : fmt::format("{} ms", us / 1000);
}

// Returns the words with which the timeline says what the fault does to a member.  Returns an empty
// string for faults whose notation in a plan file is clear enough to print.
std::string_view plight_of(FaultKind kind) {
  switch (kind) {
    case FaultKind::kIsolate:
      return "is cut off";
    case FaultKind::kPause:
      return "stands still";
    case FaultKind::kSlow:
      return "runs slowly";
    case FaultKind::kDiskFull:
      return "has a full disk";
    case FaultKind::kDiskStall:
      return "has a disk that hangs";
    case FaultKind::kDiskSlow:
      return "has a slow disk";
    case FaultKind::kRestart:
      return "is killed, and is down";
    case FaultKind::kCrashLost:
      return "loses power and all unsynced data, and is down";
    case FaultKind::kCrashPrefix:
    case FaultKind::kCrashTorn:
    case FaultKind::kCrashInWrite:
    case FaultKind::kCrashSectors:
    case FaultKind::kCrashStretched:
      return "loses power and some unsynced data, and is down";
    case FaultKind::kWipe:
      return "loses its disk, and is down";
    default:
      return "";
  }
}

std::string_view trouble_of(sim::FaultClass family) {
  switch (family) {
    case sim::FaultClass::kCuts:
      return "links are cut";
    case sim::FaultClass::kFreezes:
    case sim::FaultClass::kClogs:
      return "messages are held up";
    case sim::FaultClass::kBursts:
      return "messages are lost, repeated or damaged";
    case sim::FaultClass::kClocks:
      return "a clock goes wrong";
    case sim::FaultClass::kDisks:
      return "a disk reports errors";
    default:
      return "a fault";
  }
}

std::string fault_text(const sim::FaultNote& note) {
  const std::string_view plight = plight_of(note.fault.kind);
  if (!plight.empty()) {
    return fmt::format(
        "member {} {} for {}", note.node.value, plight, span_text(note.fault.duration));
  }
  sim::Fault resolved = note.fault;
  if (note.node != NodeId{}) resolved.target = note.node;
  return fmt::format(
      "{}: {}", trouble_of(sim::info(note.fault.kind).fault_class), sim::to_string(resolved));
}

}  // namespace

std::string in_quotes(std::string_view text, std::size_t bytes_max) {
  constexpr std::size_t kJsonBytesMax = 240;
  const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
  const bool is_like_json = text.find('"') != std::string_view::npos;
  if (is_like_json) bytes_max = std::max(bytes_max, kJsonBytesMax);
  const char quote = is_like_json ? '\'' : '"';
  const auto escaped = [&](std::string_view part) {
    std::string out;
    for (const char c : part) {
      if (c == quote || c == '\\') out += '\\';
      out += is_printable(c) ? std::string(1, c)
                             : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
    return out;
  };
  if (text.size() <= bytes_max) return quote + escaped(text) + quote;
  return quote + escaped(text.substr(0, bytes_max / 2)) + "..." +
         escaped(text.substr(text.size() - bytes_max / 2)) + quote;
}

std::string question_of(const Call& call) {
  return call.name + (call.key.empty() ? "" : " " + call.key) +
         (call.input.empty() ? "" : " " + in_quotes(call.input));
}

std::string answer_of(const Call& call) {
  if (call.outcome != Outcome::kOk) return call.outcome == Outcome::kFailed ? "failed" : "unknown";
  return call.role == Role::kRead || !call.output.empty() ? "ok " + in_quotes(call.output) : "ok";
}

std::size_t Story::add(Instant at, std::string text) {
  return add_call(at, 0, false, std::move(text));
}

std::size_t Story::add_call(
    Instant at, std::uint64_t call, bool is_last, std::string text, std::uint64_t client) {
  lines_.push_back({at, std::move(text), call, is_last, client});
  return lines_.size() - 1;
}

void Story::add_stop(Instant at, NodeId member, std::string_view reason) {
  std::string text =
      fmt::format("member {} stops: {}", member.value, in_quotes(reason, kReasonMax));
  if (stops_.insert(text).second) add(at, std::move(text));
}

void Story::on_fault(const sim::FaultNote& note) {
  const sim::FaultClass family = sim::info(note.fault.kind).fault_class;
  const bool is_crash = family == sim::FaultClass::kCrashes || family == sim::FaultClass::kWipes;
  if (note.moment != sim::FaultMoment::kBegan) return;
  if (is_crash && note.fault.arg != 0) {
    std::erase_if(crashes_, [&](const Crash& crash) { return crash.member == note.node; });
    crashes_.push_back({note.node, fault_text(note)});
  } else {
    add(note.at, fault_text(note));
  }
}

void Story::on_life(const sim::LifeNote& note) {
  using Moment = sim::LifeMoment;
  const auto crash = std::ranges::find(crashes_, note.node, &Crash::member);
  if (crash == crashes_.end() || note.moment == Moment::kPaused || note.moment == Moment::kResumed)
    return;
  if (note.moment != Moment::kStopped && note.moment != Moment::kBooted) add(note.at, crash->text);
  crashes_.erase(crash);
}

scenarios::Timeline Story::tell(Instant until, const std::set<std::uint64_t>& shown) const {
  using scenarios::LineMark;
  scenarios::Timeline timeline{.layout = scenarios::Timeline::Layout::kSentences};
  std::vector<std::uint64_t> clients;
  std::vector<std::size_t> costs;
  for (const Line& line : lines_) {
    const bool is_shown = shown.contains(line.call);
    if (!is_shown && (line.at > until || (line.is_last && !shown.empty()))) continue;
    timeline.lines.push_back(
        {.at = line.at,
         .kind = line.call != 0 ? scenarios::LineKind::kCall : scenarios::LineKind::kEvent,
         .mark = is_shown ? LineMark::kFailure : LineMark::kNone,
         .words = line.text});
    clients.push_back(line.client);
    costs.push_back(is_shown ? 0 : scenarios::kLeaveOut);
  }
  const std::size_t all = costs.size();
  if (until == Instant::never()) {
    timeline.see_more = "shrink the run to see which matter";
    return all > kLinesMax ? shortened(std::move(timeline), costs, all) : timeline;
  }
  if (all <= (shown.empty() ? kLinesMax : kTailLines + 1)) return timeline;
  // The timeline is too long.  It is cut after the last line of a call that the failure cites, if
  // there is one.  The last kTailLines lines up to there are kept.  So are up to kTailLines earlier
  // lines of the client that made the cited call.
  std::size_t end = all;
  std::uint64_t client = 0;
  for (std::size_t i = 0; i < all; ++i) {
    if (timeline.lines[i].mark != LineMark::kFailure) continue;
    end = i + 1;
    client = clients[i];
  }
  for (std::size_t i = 0; i < all; ++i) {
    const bool matters = i + kTailLines >= end || (client != 0 && clients[i] == client);
    costs[i] = i < end && matters ? 0 : scenarios::kLeaveOut;
  }
  return shortened(std::move(timeline), costs, 2 * kTailLines);
}

}  // namespace holdfast::testing
