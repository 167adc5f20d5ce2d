#include "tools/holdfast-sim/base/answer_log.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

// A line has this mark, the request, a tab and the answer.
constexpr std::string_view kAnswerMark = "answer to ";

std::vector<std::string> answer_lines(const std::string& text) {
  std::vector<std::string> lines = split_lines(text);
  std::erase_if(lines, [](const std::string& line) { return !line.starts_with(kAnswerMark); });
  return lines;
}

std::string without_breaks(std::string_view text) {
  std::string line(text);
  std::ranges::replace_if(
      line, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return line;
}

}  // namespace

void AnswerLog::on_event(const sim::TraceEvent& event) {
  if (event.kind == EventKind::kAsked) requests_[*event.words.begin()] = event.bytes;
  if (event.kind != EventKind::kAnswered) return;
  text_ += fmt::format("{}{}\t{}\n",
                       kAnswerMark,
                       without_breaks(requests_[*event.words.begin()]),
                       without_breaks(event.bytes));
}

std::string first_other_answer(const std::string& first, const std::string& second) {
  const std::vector<std::string> ones = answer_lines(first);
  const std::vector<std::string> others = answer_lines(second);
  const auto [one, other] = std::ranges::mismatch(ones, others);
  if (one == ones.end() || other == others.end()) return "";
  const std::size_t tab = one->find('\t');
  // The text before the tab is the request.  If even the requests differ, the two runs diverged
  // before this answer, so the answer explains nothing.
  if (tab == std::string::npos || !other->starts_with(one->substr(0, tab + 1))) return "";
  return fmt::format("the first answer that differs is to {}\n  first   {}\n  second  {}",
                     one->substr(kAnswerMark.size(), tab - kAnswerMark.size()),
                     one->substr(tab + 1),
                     other->substr(tab + 1));
}

}  // namespace holdfast::tools
