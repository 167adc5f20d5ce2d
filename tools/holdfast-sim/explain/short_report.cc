#include "tools/holdfast-sim/explain/short_report.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "scenarios/log_subject.h"
#include "scenarios/plan/shrink.h"
#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/explain/story.h"

namespace holdfast::tools {
namespace {

using scenarios::LineKind;
using scenarios::LineMark;
using scenarios::Timeline;
using scenarios::TimelineLine;

// A failure report shows at least this many lines of events, even if the description of the
// violation is so long that the report then exceeds its usual length.
constexpr std::size_t kTimelineLinesMin = 8;
// When the list of events is shortened, up to this many of the latest client requests and answers
// that concern the failure are kept in preference to the lines about injected faults.
constexpr std::size_t kRequestLinesMin = 6;

enum class Relevance : std::uint8_t {
  kNamed,
  kLatestRequest,
  kFault,
  kRequest,
  kCallOrPosition,
  kSameNode,
  kOther,
};

class RelevanceRating {
 public:
  // Rates the lines of a list of events by their relevance to `violation`.  With `wants_errors`,
  // lines about unrelated errors are rated as highly as lines about clients' calls.
  RelevanceRating(const ViolationRecord& violation, bool wants_errors)
      : events_(numbers_after("#", violation.text)),
        positions_(numbers_after("position ", violation.text)),
        node_{violation.node},
        wants_errors_(wants_errors) {
    events_.insert(std::to_string(violation.event));
  }

  // Requires: the lines are rated in the order of the timeline.
  Relevance rate(const TimelineLine& line) {
    if (line.kind == LineKind::kCrash) was_down_.insert(line.node);
    if (line.mark == LineMark::kRequest) return Relevance::kRequest;
    const bool is_named = line.event && events_.contains(std::to_string(*line.event));
    if (line.mark == LineMark::kFailure || is_named || mentions(line, "#", events_))
      return Relevance::kNamed;
    if (line.kind == LineKind::kCrash || line.kind == LineKind::kFault ||
        line.kind == LineKind::kUnsynced)
      return Relevance::kFault;
    if (line.name == "restored" && was_down_.contains(line.node)) return Relevance::kFault;
    const bool is_call = line.name.ends_with("_called") || line.name.ends_with("_returned");
    const bool is_error = line.name == "error" || line.name == "connection refused";
    if ((is_call && !line.name.starts_with("elect")) || (is_error && wants_errors_) ||
        line.name == "elected" || mentions(line, "position ", positions_)) {
      return Relevance::kCallOrPosition;
    }
    const bool is_same_node = node_ != NodeId{} && line.node == node_ && line.to == NodeId{};
    return is_same_node ? Relevance::kSameNode : Relevance::kOther;
  }

 private:
  static bool mentions(const TimelineLine& line,
                       std::string_view prefix,
                       const std::set<std::string>& wanted) {
    return std::ranges::any_of(numbers_after(prefix, line.words),
                               [&](const std::string& number) { return wanted.contains(number); });
  }

  std::set<std::string> events_;
  std::set<std::string> positions_;
  NodeId node_;
  bool wants_errors_;
  std::set<NodeId> was_down_;
};

// Returns the indices of two lines for each node whose disk was erased: its last promise before
// that, which it has forgotten, and the line in which its status becomes VOTING again.
std::vector<std::size_t> lines_around_wipes(const std::vector<TimelineLine>& lines) {
  std::vector<std::size_t> found;
  std::map<NodeId, std::size_t> last_promise;
  std::set<NodeId> wiped;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const TimelineLine& line = lines[i];
    if (line.name == "promised") {
      last_promise[line.node] = i;
    } else if (line.name == "wiped") {
      wiped.insert(line.node);
      if (last_promise.contains(line.node)) found.push_back(last_promise[line.node]);
    } else if (line.name == "status" && line.words.find("VOTING") != std::string::npos &&
               wiped.erase(line.node) != 0) {
      found.push_back(i);
    }
  }
  return found;
}

std::size_t count_lines(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count(text, '\n'));
}

// Returns true for a change that a crash undid, a short write, or an injected error of the disk.
bool shows_damage(const TimelineLine& line) {
  return line.kind == LineKind::kUnsynced ||
         (line.name == "writes" && line.kind != LineKind::kRoutine) ||
         line.words.find(": EIO") != std::string::npos ||
         line.words.find(": ENOSPC") != std::string::npos;
}

bool is_causing_fault(const TimelineLine& line) {
  return line.mark == LineMark::kCause &&
         (line.kind == LineKind::kFault || line.kind == LineKind::kCrash ||
          line.kind == LineKind::kUnsynced);
}

// Returns true if the line shows a finished upgrade or a restore from a backup.  Both affect all
// later behaviour of a service, so a shortened timeline prefers to keep them.
bool sets_state(const TimelineLine& line) {
  return line.words.find("holdfast upgrade --finish") != std::string::npos ||
         line.words.find("restored from a backup") != std::string::npos;
}

// Shortens the list of events of a user's protocol to `lines_max` lines.  It keeps the lines that
// are near those marked '*' (the failure), or between a marked call and its answer.  Faults that
// are marked as causes come first, then disk damage and upgrades, then crashes, and routine lines
// (frames, timers, saves) least.
Timeline lines_near_marks(const Timeline& timeline, std::size_t lines_max) {
  const std::vector<TimelineLine>& lines = timeline.lines;
  const auto cost = [&](std::size_t at) {
    std::size_t distance = lines.size();
    int open_calls = 0;
    for (std::size_t i = 0; i < lines.size(); ++i) {
      if (lines[i].mark != LineMark::kFailure) continue;
      distance = std::min(distance, std::max(i, at) - std::min(i, at));
      if (i < at)
        open_calls += (lines[i].kind == LineKind::kCall) - (lines[i].kind == LineKind::kAnswer);
    }
    const TimelineLine& line = lines[at];
    if (shows_damage(line) || sets_state(line)) return (distance + 3) / 4;
    if (line.kind == LineKind::kCrash) return distance;
    const bool is_frame_or_save = line.kind == LineKind::kFrame || line.name.starts_with("save");
    const bool is_routine = is_frame_or_save
                                ? line.mark != LineMark::kCause
                                : line.kind == LineKind::kRoutine && line.name != "disconnected";
    return distance * (is_routine ? 40 : open_calls > 0 ? 1 : 4);
  };
  std::vector<std::size_t> costs(lines.size());
  for (std::size_t i = 0; i < lines.size(); ++i)
    costs[i] = is_causing_fault(lines[i]) ? 1 : 2 * cost(i);
  return shortened(timeline, costs, lines_max);
}

// Returns the run's list of events with a heading.  The list is shortened so that it fits into a
// short failure report together with `rest`, the report's other text.
std::string timeline_section(const Timeline& timeline,
                             const ViolationRecord& violation,
                             const std::string& rest,
                             const scenarios::Subject& subject) {
  if (timeline.empty()) return "";
  const std::size_t used = std::min(count_lines(rest) + 1, kShortReportLines - kTimelineLinesMin);
  const std::size_t room = kShortReportLines - used - (timeline.hint.empty() ? 0 : 1);
  Timeline brief = subject.runs_log() ? shorten_timeline(timeline, violation, room)
                                      : lines_near_marks(timeline, room);
  // The heading says that lines are left out, so the list does not count them.
  const bool is_whole = std::exchange(brief.left_out, 0) == 0;
  return fmt::format("timeline (* marks the failure{}){}\n{}",
                     brief.has(LineMark::kRequest) ? ", + its requests" : "",
                     is_whole ? "" : ", shortened; --verbose shows more",
                     timeline_text(brief));
}

// Returns the record without its list of events, and with `violation` as its only violation.  If
// `violation` is null, the record keeps all its violations.
SeedRecord reduced_to(SeedRecord record, const ViolationRecord* violation) {
  if (violation != nullptr) record.found = {*violation};
  record.story = {};
  return record;
}

std::string items_text(const PlanSize& size) {
  return count_text(size.faults, "fault") + " and " + count_text(size.operations, "operation");
}

std::string size_lines(const Shrunk& shrunk) {
  std::string text = fmt::format("shrunk: from {} to {}, on {}\n",
                                 items_text(shrunk.before),
                                 items_text(shrunk.after),
                                 machines_text(shrunk.plan));
  if (!shrunk.complete && items_text(shrunk.before) == items_text(shrunk.after)) {
    text = fmt::format("shrunk: not at all, with time for only {}; it has {}, on {}\n",
                       count_text(shrunk.runs, "run"),
                       items_text(shrunk.after),
                       machines_text(shrunk.plan));
  }
  constexpr std::size_t kSettingsMax = 4;
  const auto settings = scenarios::list_unusual_settings(shrunk.plan);
  if (settings.empty()) return text;
  text += "  settings:";
  for (std::size_t i = 0; i < std::min(settings.size(), kSettingsMax); ++i)
    text += fmt::format(" {}={}", settings[i].first, settings[i].second);
  if (settings.size() > kSettingsMax)
    text += fmt::format(" and {} more", settings.size() - kSettingsMax);
  return text + "\n";
}

// Lists the first faults and operations of a plan.  The list replaces the timeline of a run that
// has none, for example because its process died.
std::string first_items(const scenarios::RunPlan& plan) {
  const std::vector<std::string> items = item_lines(plan);
  std::string text;
  for (std::size_t i = 0; i < std::min(items.size(), kTimelineLinesMin); ++i)
    text += "  " + items[i] + "\n";
  if (items.size() > kTimelineLinesMin)
    text += fmt::format("  and {} more in the plan file\n", items.size() - kTimelineLinesMin);
  return text;
}

}  // namespace

Timeline shorten_timeline(Timeline timeline,
                          const ViolationRecord& violation,
                          std::size_t lines_max) {
  std::vector<TimelineLine>& lines = timeline.lines;
  RelevanceRating rating(violation, !timeline.has(LineMark::kRequest));
  std::vector<Relevance> relevance;
  relevance.reserve(lines.size());
  for (const TimelineLine& line : lines)
    relevance.push_back(rating.rate(line));
  for (const std::size_t i : lines_around_wipes(lines))
    relevance[i] = std::min(relevance[i], Relevance::kFault);
  for (std::size_t i = lines.size(), preferred = 0; i-- > 0 && preferred < kRequestLinesMin;) {
    if (relevance[i] != Relevance::kRequest) continue;
    relevance[i] = Relevance::kLatestRequest;
    ++preferred;
  }
  const bool has_marks = timeline.has(LineMark::kFailure);
  std::vector<std::size_t> costs(lines.size());
  for (std::size_t i = 0; i < lines.size(); ++i) {
    costs[i] = static_cast<std::size_t>(relevance[i]);
    if (!has_marks && relevance[i] == Relevance::kNamed) lines[i].mark = LineMark::kFailure;
  }
  return shortened(std::move(timeline), costs, lines_max);
}

std::string short_account(const SeedRecord& record, const scenarios::Subject& subject) {
  const ViolationRecord* const worst = worst_of(record);
  const std::string text = account_with_impact(reduced_to(record, worst), subject);
  return worst == nullptr ? text : text + timeline_section(record.story, *worst, text, subject);
}

std::string short_report(const Shrunk& shrunk,
                         const std::string& program,
                         const std::string& path) {
  // Shrinking a failed run preserves only its first violation, so the report omits any later ones.
  const ViolationRecord* const first =
      shrunk.record.found.empty() ? nullptr : &shrunk.record.found.front();
  SeedRecord record = reduced_to(shrunk.record, first);
  if (!died_first(shrunk.record)) record.crash.clear();
  if (shrunk.name.kind != exit_name(kExitLiveness)) record.note.clear();
  const std::string account = account_with_impact(record, subject_of(shrunk.plan));
  const std::string head = size_lines(shrunk) + account.substr(account.find('\n') + 1);
  std::string commands;
  if (!shrunk.complete) {
    commands =
        fmt::format("  time ran out; to shrink further: {} shrink {}\n", program, shell_word(path));
  }
  commands += fmt::format("  replay:    {} replay {}\n", program, shell_word(path));
  const Timeline& timeline = shows_log_events(shrunk) ? shrunk.events : shrunk.record.story;
  if (timeline.empty() || first == nullptr) return head + first_items(shrunk.plan) + commands;
  return head + timeline_section(timeline, *first, head + commands, subject_of(shrunk.plan)) +
         commands;
}

}  // namespace holdfast::tools
