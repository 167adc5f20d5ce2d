#include "tools/holdfast-sim/explain/short_report.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <numeric>
#include <set>
#include <sstream>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "scenarios/log_subject.h"
#include "scenarios/plan/shrink.h"
#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explain/story.h"

namespace holdfast::tools {
namespace {

// A failure report shows at least this many lines of events, even if the description of the
// violation is so long that the report then exceeds its usual length.
constexpr std::size_t kTimelineLinesMin = 8;
// When the list of events is shortened, up to this many of the latest client requests and answers
// that concern the failure are kept in preference to the lines about injected faults.
constexpr std::size_t kRequestLinesMin = 6;
// In the list of events of a user's protocol, '*' marks the lines that show the failure, and this
// character marks the lines that led to them.
constexpr char kCauseMark = '>';

enum class Relevance : std::uint8_t {
  kNamed,
  kLatestRequest,
  kFault,
  kRequest,
  kCallOrPosition,
  kSameNode,
  kOther,
};

struct TimelineLine {
  std::string text;
  bool is_marked = false;
  std::string node;
  // `event` holds the name of the event, followed by its details.
  std::string event;
};

// Splits a timeline into its columns.  Lines without a time are dropped, because they only say that
// other lines were left out.
std::vector<TimelineLine> parse_timeline(const std::string& timeline) {
  std::vector<TimelineLine> lines;
  for (const std::string& text : split_lines(timeline)) {
    TimelineLine line{.text = text, .is_marked = text.starts_with('*'), .node = "", .event = ""};
    const bool has_sign =
        line.is_marked || text.starts_with(kRequestMark) || text.starts_with(kCauseMark);
    std::istringstream columns(text.substr(has_sign ? 1 : 0));
    std::string time;
    columns >> time >> line.node >> std::ws;
    if (!time.ends_with('s') || time.find_first_not_of("0123456789.") != time.size() - 1) continue;
    std::getline(columns, line.event);
    // A '*' marks a line that shows the failure.  In the test of a user's state machine, it follows
    // the time instead of beginning the line, so it was read as the node.
    line.is_marked = line.is_marked || line.node == "*";
    lines.push_back(std::move(line));
  }
  return lines;
}

class RelevanceRating {
 public:
  // Rates the lines of a list of events by their relevance to `violation`.  With `wants_errors`,
  // lines about unrelated errors are rated as highly as lines about clients' calls.
  RelevanceRating(const ViolationRecord& violation, bool wants_errors)
      : events_(numbers_after("#", violation.text)),
        positions_(numbers_after("position ", violation.text)),
        node_(std::to_string(violation.node)),
        wants_errors_(wants_errors) {
    events_.insert(std::to_string(violation.event));
  }

  // Requires: the lines are rated in the order of the timeline.
  Relevance rate(const TimelineLine& line) {
    const auto is = [&line](std::string_view name) { return line.event.starts_with(name); };
    const bool goes_down =
        is("power lost") || is("killed") || is("stopped") || is("wiped") || is("crashed");
    if (goes_down) was_down_.insert(line.node);
    if (line.text.starts_with(kRequestMark)) return Relevance::kRequest;
    if (line.is_marked || mentions(line, "#", events_)) return Relevance::kNamed;
    if (goes_down || is("fault begins") || is("disk job ")) return Relevance::kFault;
    if (is("restored ") && was_down_.contains(line.node)) return Relevance::kFault;
    const std::string name = line.event.substr(0, line.event.find(' '));
    const bool is_call = (name.ends_with("_called") || name.ends_with("_returned")) && !is("elect");
    const bool is_error = wants_errors_ && (name == "error" || is("connection refused"));
    if (is_call || is_error || name == "elected" || mentions(line, "position ", positions_)) {
      return Relevance::kCallOrPosition;
    }
    return line.node == node_ ? Relevance::kSameNode : Relevance::kOther;
  }

 private:
  static bool mentions(const TimelineLine& line,
                       std::string_view prefix,
                       const std::set<std::string>& wanted) {
    return std::ranges::any_of(numbers_after(prefix, line.event),
                               [&](const std::string& number) { return wanted.contains(number); });
  }

  std::set<std::string> events_;
  std::set<std::string> positions_;
  std::string node_;
  bool wants_errors_;
  std::set<std::string> was_down_;
};

// Returns the indices of two lines for each node whose disk was erased: its last promise before
// that, which it has forgotten, and the line in which its status becomes VOTING again.
std::vector<std::size_t> lines_around_wipes(const std::vector<TimelineLine>& lines) {
  std::vector<std::size_t> found;
  std::map<std::string, std::size_t> last_promise;
  std::set<std::string> wiped;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const TimelineLine& line = lines[i];
    if (line.event.starts_with("promised ")) {
      last_promise[line.node] = i;
    } else if (line.event.starts_with("wiped ")) {
      wiped.insert(line.node);
      if (last_promise.contains(line.node)) found.push_back(last_promise[line.node]);
    } else if (line.event.starts_with("status ") &&
               line.event.find(" VOTING") != std::string::npos && wiped.erase(line.node) != 0) {
      found.push_back(i);
    }
  }
  return found;
}

bool has_marked_requests(const std::string& timeline) {
  return ("\n" + timeline).find(std::string{'\n', kRequestMark}) != std::string::npos;
}

std::size_t count_lines(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count(text, '\n'));
}

// Returns true for a change that a crash undid, a short write, or an injected error of the disk.
bool shows_damage(const std::string& event) {
  return event.starts_with("crashed_disk ") || event.starts_with("writes ") ||
         event.find(": EIO") != std::string::npos || event.find(": ENOSPC") != std::string::npos;
}

// Returns true if the line shows a finished upgrade or a restore from a backup.  Both affect all
// later behaviour of a service, so a shortened timeline prefers to keep them.
bool sets_state(const std::string& line) {
  return line.find("holdfast upgrade --finish") != std::string::npos ||
         line.find("restored from a backup") != std::string::npos;
}

// Shortens the list of events of a user's protocol to `lines_max` lines.  It keeps the lines that
// are near those marked '*' (the failure), or between a marked call and its answer.  Disk damage
// and upgrades are preferred most, then crashes, and routine lines (frames, timers, saves) least.
std::string lines_near_marks(const std::string& timeline, std::size_t lines_max) {
  const std::vector<TimelineLine> lines = parse_timeline(timeline);
  const auto cost = [&](std::size_t at) {
    std::size_t distance = lines.size();
    int open_calls = 0;
    for (std::size_t i = 0; i < lines.size(); ++i) {
      if (!lines[i].is_marked) continue;
      distance = std::min(distance, std::max(i, at) - std::min(i, at));
      if (i < at)
        open_calls +=
            lines[i].event.starts_with("called ") - lines[i].event.starts_with("answered ");
    }
    const auto is = [&](std::string_view name) { return lines[at].event.starts_with(name); };
    if (shows_damage(lines[at].event) || sets_state(lines[at].text)) return (distance + 3) / 4;
    if (is("crashed") || is("wiped")) return distance;
    const bool is_cause = lines[at].text.starts_with(kCauseMark);
    const bool is_routine = is("alarm") || is("timer ") || is("receives ") ||
                            (!is_cause && (is("frame ") || is("save")));
    return distance * (is_routine ? 40 : open_calls > 0 ? 1 : 4);
  };
  std::vector<std::size_t> kept(lines.size());
  std::iota(kept.rbegin(), kept.rend(), std::size_t{0});
  std::ranges::stable_sort(kept, {}, cost);
  kept.resize(std::min(kept.size(), lines_max));
  std::ranges::sort(kept);
  std::string text;
  for (const std::size_t i : kept)
    text += lines[i].text + "\n";
  return text;
}

// Returns the run's list of events with a heading.  The list is shortened so that it fits into a
// short failure report together with `rest`, the report's other text.
std::string timeline_section(const std::string& timeline,
                             const ViolationRecord& violation,
                             const std::string& rest,
                             const scenarios::Subject& subject) {
  if (timeline.empty()) return "";
  const std::size_t used = std::min(count_lines(rest) + 1, kShortReportLines - kTimelineLinesMin);
  const std::size_t hint_at = timeline.rfind("\n" + std::string(kHintMark));
  const std::string hint = hint_at == std::string::npos ? "" : timeline.substr(hint_at + 1);
  const std::size_t room = kShortReportLines - used - count_lines(hint);
  const std::string lines = subject.runs_log() ? shorten_timeline(timeline, violation, room)
                                               : lines_near_marks(timeline, room) + hint;
  const bool is_whole = count_lines(lines) == count_lines(timeline);
  return fmt::format(
      "timeline (* marks the failure{}){}\n{}",
      has_marked_requests(lines) ? fmt::format(", {} its requests", kRequestMark) : "",
      is_whole ? "" : ", shortened; --verbose shows more",
      lines);
}

// Returns the record without its list of events, and with `violation` as its only violation.  If
// `violation` is null, the record keeps all its violations.
SeedRecord reduced_to(SeedRecord record, const ViolationRecord* violation) {
  if (violation != nullptr) record.found = {*violation};
  record.story.clear();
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

std::string shorten_timeline(const std::string& timeline,
                             const ViolationRecord& violation,
                             std::size_t lines_max) {
  const std::vector<TimelineLine> lines = parse_timeline(timeline);
  RelevanceRating rating(violation, !has_marked_requests(timeline));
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
  std::vector<std::size_t> kept(lines.size());
  std::iota(kept.rbegin(), kept.rend(), std::size_t{0});
  std::ranges::stable_sort(kept, {}, [&](std::size_t i) { return relevance[i]; });
  kept.resize(std::min(kept.size(), lines_max));
  std::ranges::sort(kept);
  const bool has_marks = std::ranges::any_of(lines, &TimelineLine::is_marked);
  std::string text;
  for (const std::size_t i : kept) {
    const std::string& line = lines[i].text;
    const bool marks = !has_marks && relevance[i] == Relevance::kNamed && line.starts_with(' ');
    text += (marks ? "*" + line.substr(1) : line) + "\n";
  }
  return text;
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
  const std::string& timeline = shows_log_events(shrunk) ? shrunk.events : shrunk.record.story;
  if (timeline.empty() || first == nullptr) return head + first_items(shrunk.plan) + commands;
  return head + timeline_section(timeline, *first, head + commands, subject_of(shrunk.plan)) +
         commands;
}

}  // namespace holdfast::tools
