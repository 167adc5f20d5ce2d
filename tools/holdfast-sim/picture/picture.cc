#include "tools/holdfast-sim/picture/picture.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

// The suggested --from and --to cover this many events before the failure: enough to explain it,
// and few enough for the HTML page to open quickly.
constexpr std::uint64_t kEventsAround = 2'000;

std::string example_window(const Picture& picture) {
  const std::uint64_t last = picture.last_sequence.value_or(0);
  const std::uint64_t middle =
      picture.result.found.empty() ? last : picture.result.found.front().event;
  return fmt::format("--from {} --to {}",
                     middle > kEventsAround ? middle - kEventsAround : 0,
                     std::min(middle + kEventsAround / 10, last));
}

// Returns the row that shows `line`, from the row `from` on.  The words of a line can differ from
// its row's: the timeline has a user's names for roles, and source lines in place of addresses.
std::optional<std::size_t> row_of_line(const Picture& picture,
                                       const scenarios::TimelineLine& line,
                                       std::size_t from) {
  std::optional<std::size_t> similar;
  for (std::size_t i = from; i < picture.rows.size(); ++i) {
    const PictureRow& row = picture.rows[i];
    if (row.time_ns > line.at.ns()) break;
    const bool has_nodes = (row.node == line.node && row.peer == line.to) ||
                           (row.node == line.to && row.peer == line.node);
    if (!has_nodes || row.sequence != line.event || picture.kinds[row.kind].name != line.name)
      continue;
    if (picture.texts[row.text] == line.words) return i;
    if (!similar) similar = i;
  }
  return similar;
}

std::uint32_t added_text(Picture& picture, const std::string& text) {
  picture.texts.push_back(text);
  return static_cast<std::uint32_t>(picture.texts.size() - 1);
}

PictureRow new_row(Picture& picture, const scenarios::TimelineLine& line, std::uint64_t step) {
  const PictureKind wanted = line.name.empty()
                                 ? PictureKind{"report", PictureGroup::kEvidence}
                                 : PictureKind{line.name, group_of(line.kind, *picture.tested)};
  auto kind = std::ranges::find(picture.kinds, wanted.name, &PictureKind::name);
  if (kind == picture.kinds.end()) kind = picture.kinds.insert(kind, wanted);
  return {.time_ns = line.at.ns(),
          .step = step,
          .node = line.node,
          .peer = line.to,
          .kind = static_cast<std::uint16_t>(kind - picture.kinds.begin()),
          .text = added_text(picture, line.words),
          .mark = line.mark};
}

// Inserts each row of `added` before the row whose index it has.  Requires: the indexes ascend.
void insert_rows(Picture& picture, const std::vector<std::pair<std::size_t, PictureRow>>& added) {
  const std::vector<PictureRow> old = std::exchange(picture.rows, {});
  std::vector<RowIndex> moved(old.size());
  auto next = added.begin();
  for (std::size_t i = 0; i <= old.size(); ++i) {
    for (; next != added.end() && next->first == i; ++next)
      picture.rows.push_back(next->second);
    if (i == old.size()) break;
    moved[i] = static_cast<RowIndex>(picture.rows.size());
    picture.rows.push_back(old[i]);
  }
  const auto follow = [&](std::optional<RowIndex>& row) {
    if (row) row = moved[*row];
  };
  for (PictureMessage& message : picture.messages) {
    follow(message.sent);
    follow(message.held);
    follow(message.ended);
  }
  for (PictureSpan& span : picture.spans) {
    span.first = moved[span.first];
    follow(span.last);
  }
}

}  // namespace

void add_timeline(Picture& picture, const scenarios::Timeline& timeline) {
  std::vector<PictureRow>& rows = picture.rows;
  if (rows.empty()) return;
  std::vector<std::pair<std::size_t, PictureRow>> added;
  std::size_t next = 0;
  for (const scenarios::TimelineLine& line : timeline.lines) {
    if (line.at.ns() < rows.front().time_ns || line.at.ns() > rows.back().time_ns) continue;
    while (next < rows.size() && rows[next].time_ns < line.at.ns())
      ++next;
    if (const auto known = row_of_line(picture, line, next)) {
      PictureRow& row = rows[*known];
      row.mark = line.mark;
      if (picture.texts[row.text] != line.words) row.text = added_text(picture, line.words);
      next = *known + 1;
    } else if (!line.event) {
      added.emplace_back(next, new_row(picture, line, rows[next == 0 ? 0 : next - 1].step));
    }
  }
  insert_rows(picture, added);
}

PictureGroup group_of(scenarios::LineKind kind, const scenarios::Subject& tested) {
  using Kind = scenarios::LineKind;
  switch (kind) {
    case Kind::kEvent:
      return PictureGroup::kObservation;
    case Kind::kCall:
    case Kind::kAnswer:
      return PictureGroup::kClient;
    case Kind::kLife:
      return PictureGroup::kLife;
    case Kind::kCrash:
      return PictureGroup::kCrash;
    case Kind::kFault:
    case Kind::kFaultEnd:
      return PictureGroup::kFault;
    case Kind::kCommit:
    case Kind::kUnsynced:
      return PictureGroup::kDisk;
    case Kind::kFrame:
      return PictureGroup::kFrame;
    case Kind::kExchange:
      return PictureGroup::kEvidence;
    case Kind::kOutput:
      return PictureGroup::kOutput;
    case Kind::kNote:
      return tested.kind() == scenarios::Subject::Kind::kProgram ? PictureGroup::kSystemCall
                                                                 : PictureGroup::kNote;
    case Kind::kRoutine:
      return PictureGroup::kTimer;
    case Kind::kPoint:
      return PictureGroup::kPoint;
  }
  return PictureGroup::kPoint;
}

std::string Picture::title() const {
  return subject.empty() ? fmt::format("{} seed {}", scenario, seed) : subject;
}

std::string problem_of(const Picture& picture) {
  const auto beyond = [&](std::uint64_t event) {
    return !picture.last_sequence || event > *picture.last_sequence;
  };
  const auto no_event = [&](std::string_view flag, std::uint64_t event) {
    return fmt::format("{} {}: the run has no such event; {}",
                       flag,
                       event,
                       picture.last_sequence
                           ? fmt::format("the last one is {}", *picture.last_sequence)
                           : "it has none at all");
  };
  const PictureWindow& window = picture.window;
  if (window.from > 0 && beyond(window.from)) return no_event("--from", window.from);
  if (window.to && beyond(*window.to)) return no_event("--to", *window.to);
  if (picture.fits()) return {};
  return fmt::format(
      "the picture would have {} lines, and a page holds {}; show a part of the run with `replay`, "
      "such as {}, or stop earlier with --until EVENT",
      grouped(picture.rows_seen),
      grouped(Picture::kRowsMax),
      example_window(picture));
}

std::string_view name_of(PictureGroup group) {
  constexpr std::array<std::string_view, static_cast<std::size_t>(PictureGroup::kCount)> kNames{
      "promise",    "vote", "propose",     "choose", "learn", "refuse", "election", "recovery",
      "truncation", "life", "client",      "fault",  "crash", "disk",   "evidence", "observation",
      "log",        "note", "system call", "timer",  "frame", "point"};
  return kNames[static_cast<std::size_t>(group)];
}

std::string_view name_of(PictureMessage::Fate fate) {
  using Fate = PictureMessage::Fate;
  switch (fate) {
    case Fate::kUnderWay:
      return "under way";
    case Fate::kDelivered:
      return "delivered";
    case Fate::kLost:
      return "lost";
    case Fate::kCut:
      return "cut";
    case Fate::kOverflowed:
      return "overflowed";
    case Fate::kReceiverDown:
      return "receiver down";
  }
  return "unknown fate";
}

std::string_view name_of(PictureSpan::Kind kind) {
  constexpr std::array<std::string_view, static_cast<std::size_t>(PictureSpan::Kind::kCount)>
      kNames{"fault", "operation", "candidacy", "reign", "catch-up"};
  return kNames[static_cast<std::size_t>(kind)];
}

}  // namespace holdfast::tools
