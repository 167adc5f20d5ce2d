#include "scenarios/subjects/protocols/timeline.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "scenarios/subjects/protocols/process_adapter.h"

namespace holdfast::testing::user {
namespace {

constexpr std::size_t kLinesMax = 40;
// For each event that a violation's message cites, the timeline also shows a chain of at most this
// number of causes, such as the message whose delivery led to the event.
constexpr std::size_t kCauseSteps = 3;

enum class Topic : std::uint8_t {
  kLostOnDisk,
  kCrash,
  kFault,
  kObservation,
  kNote,
  kOutput,
  kCall,
  kRole,
  kRoutine,
  kHidden
};

// A timeline that is too long keeps the lines of lowest cost.  A line's cost is its Topic's factor
// times its distance from a line that the violation cites, counted in lines of that Topic.
constexpr std::array<std::size_t, 9> kCostFactors{1, 3, 8, 3, 3, 3, 12, 12, 20};

Topic topic_of(const StoryLine& line) {
  if (const auto* frame = std::get_if<StoryLine::FrameAt>(&line.detail))
    return frame->moment == sim::FrameMoment::kSent ? Topic::kHidden : Topic::kRoutine;
  if (const auto* fault = std::get_if<StoryLine::FaultAt>(&line.detail)) {
    // The end of a fault is hidden, because the line for its beginning already gives its duration.
    if (fault->moment != sim::FaultMoment::kBegan) return Topic::kHidden;
    return info(fault->fault.kind).fault_class == sim::FaultClass::kCrashes ? Topic::kCrash
                                                                            : Topic::kFault;
  }
  // Lines about a process's start or end (LifeNote) are hidden, because the lines `starts`,
  // `crashed`, `wiped` and `fault begins` say the same.
  const auto* event = std::get_if<StoryLine::Event>(&line.detail);
  if (event == nullptr) return Topic::kHidden;
  if (event->call != 0) return Topic::kCall;
  if (event->kind == kUserNote) {
    if (line.what == "prints" || line.what == "ends") return Topic::kOutput;
    return line.what == "crashed_disk" ? Topic::kLostOnDisk : Topic::kNote;
  }
  if (event->kind == kNewRole) return Topic::kRole;
  if (event->kind == kRemarked) return line.what == "starts" ? Topic::kRole : Topic::kRoutine;
  return line.what == "crashed" || line.what == "wiped" ? Topic::kCrash : Topic::kObservation;
}

// Returns true if `earlier` began what `line` completes: the delivery of a frame, or a save.
bool begins(const StoryLine& earlier, const StoryLine& line) {
  if (earlier.node != line.node) return false;
  const auto* sent = std::get_if<StoryLine::FrameAt>(&earlier.detail);
  const auto* got = std::get_if<StoryLine::FrameAt>(&line.detail);
  if (sent != nullptr && got != nullptr)
    return sent->moment == sim::FrameMoment::kSent && sent->frame == got->frame;
  return earlier.what == "saves" && line.what == "saved" && earlier.text == line.text;
}

class Selection {
 public:
  explicit Selection(const RunSummary& summary) : story_(summary.story) {
    for (const StoryLine& line : story_)
      rows_.push_back({.topic = topic_of(line)});
    mark_named(*summary.violation);
    fold_repetitions();
    rate(rows_.begin(), rows_.end());
    rate(rows_.rbegin(), rows_.rend());
    prefer_lines_during_named_calls();
  }

  std::vector<std::string> lines() const {
    std::vector<std::size_t> chosen;
    for (std::size_t i = rows_.size(); i-- > 0;)
      if (rows_[i].topic != Topic::kHidden) chosen.push_back(i);
    std::vector<std::string> lines;
    if (chosen.size() > kLinesMax) {
      lines.push_back(
          fmt::format(" ... lines left out: {} (--trace shows all); > led to a marked line",
                      chosen.size() - kLinesMax + 1));
      std::ranges::stable_sort(chosen, {}, [&](std::size_t i) { return rows_[i].cost; });
      chosen.resize(kLinesMax - 1);
    }
    std::ranges::sort(chosen);
    for (const std::size_t i : chosen) {
      lines.push_back(rows_[i].mark + to_text(story_[i]));
      if (rows_[i].times > 1) lines.back() += fmt::format(" ({} times)", rows_[i].times);
    }
    return lines;
  }

 private:
  struct Row {
    Topic topic = Topic::kHidden;
    char mark = ' ';
    std::size_t cost = SIZE_MAX;
    std::size_t times = 1;
    // If true, the lines near this one are preferred when a long timeline is shortened.
    bool is_anchor = false;
  };

  void mark_named(const Violation& violation) {
    std::set<std::string> events{std::to_string(violation.event)};
    const std::string& text = violation.text;
    for (std::size_t at = 0; (at = text.find('#', at)) != std::string::npos; ++at)
      events.insert(text.substr(at + 1, text.find_first_not_of("0123456789", at + 1) - at - 1));
    for (std::size_t i = 0; i < story_.size(); ++i) {
      const auto* event = std::get_if<StoryLine::Event>(&story_[i].detail);
      if (event == nullptr || event->number == 0) continue;
      if (!events.contains(std::to_string(event->number)) &&
          std::ranges::count(violation.calls, event->call) == 0)
        continue;
      // A shortened timeline prefers the lines near a cited line (`is_anchor`).  The line that ends
      // a cited call is an exception, because the last seconds of a stuck run only repeat earlier
      // ones.
      rows_[i] = {.topic = rows_[i].topic,
                  .mark = '*',
                  .cost = 0,
                  .is_anchor = story_[i].what != "ended" || violation.calls.empty()};
      mark_causes(i, 1);
    }
  }

  // Marks as a cause the input that began the event handler which produced line `at`.  Then does
  // the same for the handler that produced that input, up to a depth of kCauseSteps.
  void mark_causes(std::size_t at, std::size_t depth) {
    while (at > 0 && story_[at - 1].step == story_[at].step)
      --at;
    Row& input = rows_[at];
    if (input.mark == ' ') input.mark = '>';
    input.cost = std::min(input.cost, depth * depth);
    for (std::size_t i = at; depth < kCauseSteps && i-- > 0;)
      if (begins(story_[i], story_[at])) return mark_causes(i, depth + 1);
  }

  void fold_repetitions() {
    std::map<std::tuple<NodeId, NodeId, std::string>, std::size_t> last;
    for (std::size_t i = 0; i < story_.size(); ++i) {
      if (rows_[i].topic == Topic::kCrash) last.clear();
      if (rows_[i].topic != Topic::kRoutine || rows_[i].mark != ' ') continue;
      const StoryLine& line = story_[i];
      const auto* frame = std::get_if<StoryLine::FrameAt>(&line.detail);
      const auto [first, is_new] =
          last.try_emplace({line.node, frame ? frame->to : NodeId{}, line.what + line.text}, i);
      if (is_new) continue;
      ++rows_[first->second].times;
      rows_[i].topic = Topic::kHidden;
    }
  }

  void prefer_lines_during_named_calls() {
    int open = 0;
    for (std::size_t i = 0; i < story_.size(); ++i) {
      Row& row = rows_[i];
      if (row.mark == '*' && row.topic == Topic::kCall) open += story_[i].what == "called" ? 1 : -1;
      if (open > 0 && row.topic == Topic::kNote) row.cost = 1 + row.cost / 4;
    }
  }

  template <typename Iterator>
  static void rate(Iterator row, Iterator end) {
    std::array<std::size_t, kCostFactors.size()> distances{};
    for (row = std::find_if(row, end, [](const Row& each) { return each.is_anchor; }); row != end;
         ++row) {
      const auto topic = static_cast<std::size_t>(row->topic);
      if (row->is_anchor) {
        distances = {};
      } else if (row->topic != Topic::kHidden) {
        row->cost = std::min(row->cost, ++distances[topic] * kCostFactors[topic]);
      }
    }
  }

  const std::vector<StoryLine>& story_;
  std::vector<Row> rows_;
};

}  // namespace

std::vector<std::string> timeline_of(const RunSummary& summary) {
  return Selection(summary).lines();
}

}  // namespace holdfast::testing::user
