#include "tools/holdfast-sim/base/timeline_text.h"

#include <sstream>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

// A user's process can write lines of any length, so a line of its timeline ends here.
constexpr std::size_t kTimelineColumnsMax = 280;

std::string columns_text(const scenarios::TimelineLine& line) {
  std::string who = line.node == NodeId{} ? "-" : std::to_string(line.node.value);
  if (line.to != NodeId{}) who += fmt::format(">{}", line.to.value);
  std::string text = fmt::format("{:>14} {:>4}  {:<20} {}{}",
                                 seconds_text(line.at.ns()),
                                 who,
                                 line.name,
                                 line.event ? fmt::format("#{} ", *line.event) : "",
                                 line.words);
  text.erase(text.find_last_not_of(' ') + 1);
  return line.times > 1 ? fmt::format("{} ({} times)", text, line.times) : text;
}

std::string unescaped_text(const scenarios::TimelineLine& line,
                           scenarios::Timeline::Layout layout) {
  using Layout = scenarios::Timeline::Layout;
  const char mark = static_cast<char>(line.mark);
  switch (layout) {
    case Layout::kTrace: {
      std::string text = columns_text(line);
      if (line.mark != scenarios::LineMark::kNone) text.front() = mark;
      return text;
    }
    case Layout::kMarkedTrace: {
      const std::string text = mark + columns_text(line);
      return text.size() > kTimelineColumnsMax ? text.substr(0, kTimelineColumnsMax) + "..." : text;
    }
    case Layout::kSentences:
      return fmt::format("{:>11} {} {}", seconds_text(line.at.ns()), mark, line.words);
    case Layout::kSteps:
      return line.words;
  }
  HOLDFAST_UNREACHABLE("layout of a timeline");
}

}  // namespace

std::string line_text(const scenarios::TimelineLine& line, scenarios::Timeline::Layout layout) {
  return printable_line(unescaped_text(line, layout));
}

std::string timeline_text(const scenarios::Timeline& timeline) {
  using Layout = scenarios::Timeline::Layout;
  const auto& [layout, lines, left_out, see_more, hint] = timeline;
  std::string text;
  if (layout == Layout::kMarkedTrace && left_out > 0) {
    text +=
        fmt::format(" ... lines left out: {} ({}); > led to a marked line\n", left_out, see_more);
  }
  std::size_t number = 0;
  for (const scenarios::TimelineLine& line : lines) {
    if (layout == Layout::kTrace && left_out > 0 && line.left_out_before > 0)
      text += fmt::format("  ... lines left out: {} ({})\n", line.left_out_before, see_more);
    if (layout == Layout::kSteps) text += fmt::format("  {:>3}  ", ++number);
    text += line_text(line, layout) + "\n";
  }
  if (layout == Layout::kSentences && left_out > 0)
    text += fmt::format("  ({} calls and faults are left out: {})\n", left_out, see_more);
  return hint.empty() ? text : fmt::format("{}    hint: {}\n", text, hint);
}

bool is_same_event(const scenarios::TimelineLine& a, const scenarios::TimelineLine& b) {
  return std::tie(a.node, a.to, a.event, a.name, a.words) ==
         std::tie(b.node, b.to, b.event, b.name, b.words);
}

std::string pack_timeline(const scenarios::Timeline& timeline) {
  if (timeline.empty()) return "";
  std::string text = fmt::format("{} {} {}\t{}\n",
                                 static_cast<int>(timeline.layout),
                                 timeline.left_out,
                                 timeline.see_more,
                                 timeline.hint);
  for (const scenarios::TimelineLine& line : timeline.lines) {
    text += fmt::format("{} {} {} {} {} {} {} {} {}\t{}\n",
                        line.at.ns(),
                        line.node.value,
                        line.to.value,
                        static_cast<int>(line.kind),
                        static_cast<int>(line.mark),
                        line.event ? *line.event + 1 : 0,
                        line.times,
                        line.left_out_before,
                        printable_line(line.name),
                        printable_line(line.words));
  }
  return text;
}

scenarios::Timeline unpack_timeline(const std::string& text) {
  std::istringstream in(text);
  const auto read_two_texts = [&in](std::string& first, std::string& second) {
    std::getline(in.ignore(), first, '\t');
    return !std::getline(in, second).fail();
  };
  scenarios::Timeline timeline;
  unsigned layout = 0;
  in >> layout >> timeline.left_out;
  if (!read_two_texts(timeline.see_more, timeline.hint)) return {};
  if (layout > static_cast<unsigned>(scenarios::Timeline::Layout::kSteps)) return {};
  timeline.layout = static_cast<scenarios::Timeline::Layout>(layout);
  for (;;) {
    scenarios::TimelineLine line;
    std::int64_t ns = 0;
    unsigned node = 0, to = 0, kind = 0, mark = 0;
    std::uint64_t event = 0;
    in >> ns >> node >> to >> kind >> mark >> event >> line.times >> line.left_out_before;
    if (!read_two_texts(line.name, line.words)) return timeline;
    line.at = Instant::at(ns);
    line.node = NodeId{static_cast<std::uint8_t>(node)};
    line.to = NodeId{static_cast<std::uint8_t>(to)};
    line.kind = static_cast<scenarios::LineKind>(kind);
    line.mark = static_cast<scenarios::LineMark>(mark);
    if (event != 0) line.event = event - 1;
    timeline.lines.push_back(std::move(line));
  }
}

}  // namespace holdfast::tools
