#include "scenarios/subjects/protocols/timeline.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "scenarios/subjects/protocols/process_adapter.h"

namespace holdfast::testing::user {
namespace {

using scenarios::LineKind;
using scenarios::LineMark;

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

bool is_sending(const StoryLine& told) {
  const auto* frame = std::get_if<StoryLine::FrameAt>(&told.detail);
  return frame != nullptr && frame->moment == sim::FrameMoment::kSent;
}

Topic topic_of(const StoryLine& told) {
  // Lines about a process's start or end (LifeNote) are hidden, because the lines `starts`,
  // `crashed`, `wiped` and `fault begins` say the same.
  if (is_sending(told) || std::holds_alternative<sim::LifeNote>(told.detail)) return Topic::kHidden;
  switch (told.line.kind) {
    case LineKind::kFault: {
      const sim::FaultKind fault = std::get<StoryLine::FaultAt>(told.detail).fault.kind;
      return info(fault).fault_class == sim::FaultClass::kCrashes ? Topic::kCrash : Topic::kFault;
    }
    // The end of a fault is hidden, because the line for its beginning already gives its duration.
    case LineKind::kFaultEnd:
    case LineKind::kPoint:
      return Topic::kHidden;
    case LineKind::kCall:
    case LineKind::kAnswer:
      return Topic::kCall;
    case LineKind::kLife:
      return Topic::kRole;
    case LineKind::kCrash:
      return Topic::kCrash;
    case LineKind::kUnsynced:
      return Topic::kLostOnDisk;
    case LineKind::kOutput:
      return Topic::kOutput;
    case LineKind::kNote:
      return Topic::kNote;
    case LineKind::kCommit:
    case LineKind::kExchange:
    case LineKind::kFrame:
    case LineKind::kRoutine:
      return Topic::kRoutine;
    case LineKind::kEvent:
      return Topic::kObservation;
  }
  return Topic::kHidden;
}

// Returns true if `earlier` began what `later` completes: the delivery of a frame, or a save.
bool begins(const StoryLine& earlier, const StoryLine& later) {
  if (earlier.line.node != later.line.node) return false;
  const auto* sent = std::get_if<StoryLine::FrameAt>(&earlier.detail);
  const auto* got = std::get_if<StoryLine::FrameAt>(&later.detail);
  if (sent != nullptr && got != nullptr)
    return sent->moment == sim::FrameMoment::kSent && sent->frame == got->frame;
  return earlier.line.name == "saves" && later.line.name == "saved" &&
         earlier.line.words == later.line.words;
}

class Selection {
 public:
  explicit Selection(const RunSummary& summary) : story_(summary.story) {
    for (const StoryLine& told : story_) {
      Row& row = rows_.emplace_back(Row{.topic = topic_of(told), .mark = told.line.mark});
      // The story itself can mark lines as causes.
      if (row.mark == LineMark::kCause) row.cost = 1;
    }
    mark_named(*summary.violation);
    fold_repetitions();
    rate(rows_.begin(), rows_.end());
    rate(rows_.rbegin(), rows_.rend());
    prefer_lines_during_named_calls();
  }

  scenarios::Timeline timeline() const {
    scenarios::Timeline all{.layout = scenarios::Timeline::Layout::kMarkedTrace,
                            .see_more = "--trace shows all"};
    std::vector<std::size_t> costs;
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      if (rows_[i].topic == Topic::kHidden) continue;
      scenarios::TimelineLine& line = all.lines.emplace_back(story_[i].line);
      line.mark = rows_[i].mark;
      line.times = rows_[i].times;
      costs.push_back(rows_[i].cost);
    }
    if (costs.size() <= kLinesMax) return all;
    // One of the lines says how many are left out.
    return shortened(std::move(all), costs, kLinesMax - 1);
  }

 private:
  struct Row {
    Topic topic = Topic::kHidden;
    LineMark mark = LineMark::kNone;
    std::size_t cost = scenarios::kLeaveOut - 1;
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
      if (event == nullptr || !story_[i].line.event) continue;
      if (!events.contains(std::to_string(*story_[i].line.event)) &&
          std::ranges::count(violation.calls, event->call) == 0)
        continue;
      // A shortened timeline prefers the lines near a cited line (`is_anchor`).  The line that ends
      // a cited call is an exception, because the last seconds of a stuck run only repeat earlier
      // ones.
      rows_[i] = {.topic = rows_[i].topic,
                  .mark = LineMark::kFailure,
                  .cost = 0,
                  .is_anchor = story_[i].line.name != "ended" || violation.calls.empty()};
      mark_causes(i, 1);
    }
  }

  // Marks as a cause the input that began the event handler which produced line `at`.  Then does
  // the same for the handler that produced that input, up to a depth of kCauseSteps.
  void mark_causes(std::size_t at, std::size_t depth) {
    while (at > 0 && story_[at - 1].step == story_[at].step)
      --at;
    Row& input = rows_[at];
    if (input.mark == LineMark::kNone) input.mark = LineMark::kCause;
    input.cost = std::min(input.cost, depth * depth);
    for (std::size_t i = at; depth < kCauseSteps && i-- > 0;)
      if (begins(story_[i], story_[at])) return mark_causes(i, depth + 1);
  }

  void fold_repetitions() {
    std::map<std::tuple<NodeId, NodeId, std::string>, std::size_t> last;
    for (std::size_t i = 0; i < story_.size(); ++i) {
      if (rows_[i].topic == Topic::kCrash) last.clear();
      if (rows_[i].topic != Topic::kRoutine || rows_[i].mark != LineMark::kNone) continue;
      const scenarios::TimelineLine& line = story_[i].line;
      const auto [first, is_new] =
          last.try_emplace({line.node, line.to, line.name + line.words}, i);
      if (is_new) continue;
      ++rows_[first->second].times;
      rows_[i].topic = Topic::kHidden;
    }
  }

  void prefer_lines_during_named_calls() {
    int open = 0;
    for (std::size_t i = 0; i < story_.size(); ++i) {
      Row& row = rows_[i];
      if (row.mark == LineMark::kFailure && row.topic == Topic::kCall)
        open += story_[i].line.kind == LineKind::kCall ? 1 : -1;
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

scenarios::Timeline timeline_of(const RunSummary& summary) {
  return Selection(summary).timeline();
}

scenarios::Timeline whole_timeline_of(const RunSummary& summary, SentFrames sent_frames) {
  scenarios::Timeline timeline{.see_more = "--trace shows all"};
  for (const StoryLine& told : summary.story)
    if (sent_frames == SentFrames::kShown || !is_sending(told)) timeline.lines.push_back(told.line);
  return timeline;
}

}  // namespace holdfast::testing::user
