#include "tools/testing/posix/program_story.h"

#include <algorithm>
#include <map>

#include "tools/holdfast-sim/base/text.h"

namespace holdfast::posix {
namespace {

using scenarios::LineKind;
using scenarios::LineMark;
using scenarios::TimelineLine;
using testing::user::StoryLine;
using Story = std::vector<StoryLine>;

// A run with at most this many faults has probably been shrunk, so each of them is a cause.
constexpr std::ptrdiff_t kFewFaults = 4;
constexpr std::size_t kLossesShown = 2;
constexpr std::size_t kJoinedBytesMax = 100;

// Joins short lines that a machine prints at once.  They are often the parts of one answer, which
// would mislead if some were left out.
void join_printed_lines(Story& story) {
  Story joined;
  for (StoryLine& each : story) {
    TimelineLine* const last = joined.empty() ? nullptr : &joined.back().line;
    if (last != nullptr && last->name == "prints" && each.line.name == "prints" &&
        joined.back().step == each.step &&
        last->words.size() + each.line.words.size() < kJoinedBytesMax) {
      last->words += " | " + each.line.words;
    } else {
      joined.push_back(std::move(each));
    }
  }
  story = std::move(joined);
}

void rate_lines(Story& story) {
  std::map<NodeId, sim::LifeMoment> last_moments;
  for (StoryLine& each : story) {
    TimelineLine& line = each.line;
    if (const auto* life = std::get_if<sim::LifeNote>(&each.detail))
      last_moments[line.node] = life->moment;
    if (line.name == "crashed" && last_moments[line.node] == sim::LifeMoment::kPowerLost)
      line.words = "power lost";
    if (line.name == "struck") line.kind = LineKind::kCrash;
    if (line.name == "recv" && line.words.size() > kJoinedBytesMax)
      line.words = line.words.substr(0, kJoinedBytesMax) + "...";
    const bool is_binary = line.name == "recv" && line.words.find("\\x00") != std::string::npos;
    if (is_binary || line.name == "delayed" || line.name == "writes")
      line.kind = LineKind::kRoutine;
  }
}

// Returns true if `change` is a change of a file that `loss` names.
bool is_undone_by(const TimelineLine& change, const TimelineLine& loss) {
  if (change.name != "write" && change.name != "rename" && change.name != "create" &&
      change.name != "truncate")
    return false;
  const std::string path = " " + change.words.substr(0, change.words.find_first_of(", "));
  return loss.words.find(path + " ") != std::string::npos ||
         loss.words.find(path + ",") != std::string::npos;
}

// Returns true if `line` is a failed sync of the file that `loss` names.
bool is_failed_sync_of(const TimelineLine& line, const TimelineLine& loss) {
  const std::size_t end = line.words.find(": EIO");
  return line.name.ends_with("sync") && end != std::string::npos &&
         loss.words.find(" " + line.words.substr(0, end) + " ") != std::string::npos;
}

// Marks a loss on the disk, with the crash and the fault that led to it.  Also marks the sync whose
// failure caused the loss, or else the last change of the file.
void mark_loss(Story& story, std::size_t at) {
  TimelineLine& loss = story[at].line;
  loss.mark = LineMark::kCause;
  const auto mark_last = [&](const auto& is_wanted) -> const TimelineLine* {
    for (std::size_t i = at; i-- > 0;) {
      if (story[i].line.node != loss.node || !is_wanted(story[i])) continue;
      story[i].line.mark = LineMark::kCause;
      if (story[i].line.kind == LineKind::kNote) story[i].line.kind = LineKind::kUnsynced;
      return &story[i].line;
    }
    return nullptr;
  };
  mark_last([](const StoryLine& each) { return each.line.name == "crashed"; });
  if (!blames_failed_sync(loss)) {
    mark_last([&](const StoryLine& each) { return is_undone_by(each.line, loss); });
  } else if (const TimelineLine* const sync = mark_last(
                 [&](const StoryLine& each) { return is_failed_sync_of(each.line, loss); })) {
    loss.words += ", last at " + tools::seconds_text(sync->at.ns());
  }
  mark_last([](const StoryLine& each) {
    const auto* fault = std::get_if<StoryLine::FaultAt>(&each.detail);
    return each.line.name == "struck" ||
           (each.line.kind == LineKind::kFault &&
            info(fault->fault.kind).fault_class == sim::FaultClass::kCrashes);
  });
}

// Returns the losses to show: the first ones after a call that the violation names has begun, or
// else the last ones.
std::vector<std::size_t> losses_in(const Story& story, const std::vector<std::uint64_t>& calls) {
  std::vector<std::size_t> earlier;
  std::vector<std::size_t> later;
  bool has_begun = false;
  for (std::size_t i = 0; i < story.size(); ++i) {
    const auto* event = std::get_if<StoryLine::Event>(&story[i].detail);
    has_begun = has_begun || (event != nullptr && std::ranges::count(calls, event->call) != 0);
    if (story[i].line.kind == LineKind::kUnsynced) (has_begun ? later : earlier).push_back(i);
  }
  if (later.empty()) later.assign(earlier.rbegin(), earlier.rend());
  later.resize(std::min(later.size(), kLossesShown));
  return later;
}

}  // namespace

bool blames_failed_sync(const TimelineLine& line) {
  return line.name == "crashed_disk" &&
         line.words.find(", because a sync of it failed") != std::string::npos;
}

void bring_out_causes(testing::user::RunSummary& summary) {
  Story& story = summary.story;
  join_printed_lines(story);
  rate_lines(story);
  const auto is_fault = [](const StoryLine& each) {
    return each.line.kind == LineKind::kFault || each.line.name == "struck";
  };
  if (std::ranges::count_if(story, is_fault) <= kFewFaults) {
    for (StoryLine& each : story)
      if (is_fault(each)) each.line.mark = LineMark::kCause;
  }
  for (const std::size_t at : losses_in(story, summary.violation->calls))
    mark_loss(story, at);
}

}  // namespace holdfast::posix
