#include "tools/holdfast-sim/base/failure.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "properties/safety/no_abort.h"
#include "tools/holdfast-sim/base/print.h"

namespace holdfast::tools {
namespace {

// Finds the source location of the failed check (protocol/env/check.h) in the last output of a
// process that died.
std::string check_in(std::string_view said) {
  while (!said.empty()) {
    const std::string_view line = said.substr(0, said.find('\n'));
    const std::size_t end = line.find(": ");
    if (line.find(" failed in ") != std::string_view::npos && end != std::string_view::npos) {
      return std::string(line.substr(0, end));
    }
    said.remove_prefix(std::min(line.size() + 1, said.size()));
  }
  return "";
}

// Returns true if one of holdfast's own checks, not a user's, found the violation.  Each of those
// checks has only one rule, and its message varies with the details of the run, so the message is
// not used to tell failures apart.
bool is_of_library(const ViolationRecord& found) {
  constexpr std::array kFolders{"properties/", "scenarios/"};
  // Users' own checks are raised from these folders.
  constexpr std::array kOfUsers{"scenarios/subjects/definition/", "scenarios/subjects/protocols/"};
  constexpr std::array kReadyMade{
      "calls_succeed", "durable", "exactly_once", "linearizable", "nothing_lost", "time_passes"};
  const auto is_in = [&](const char* folder) { return found.check.starts_with(folder); };
  return std::ranges::count(kReadyMade, found.property) != 0 ||
         (std::ranges::any_of(kFolders, is_in) && std::ranges::none_of(kOfUsers, is_in));
}

bool is_in_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || (c & 0x80) != 0;
}

std::string without_quoted(std::string_view text) {
  std::string rest;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    rest += c;
    if (c != '"' && (c != '\'' || (at > 0 && is_in_word(text[at - 1])))) continue;
    for (++at; at < text.size() && text[at] != c; ++at)
      if (text[at] == '\\') ++at;
  }
  return rest;
}

// Returns the distinct words of a violation's message, sorted.  Words with a digit and single
// letters (such as keys) are left out, because they are values that differ between runs.  Repeated
// words count once, because a list in the message gets shorter when the run is shrunk.
std::string words_of(std::string_view text) {
  std::set<std::string_view> words;
  while (!text.empty()) {
    const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_in_word));
    if (word.size() > 1 && word.find_first_of("0123456789") == std::string_view::npos)
      words.insert(word);
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  return fmt::format("{}", fmt::join(words, " "));
}

// Returns FailureName::objection.  Only the first line of the violation's message is used, because
// the other lines hold details or further complaints.
std::string objection_of(const ViolationRecord& found) {
  if (is_of_library(found)) return "";
  const std::string line = printable_line(found.text.substr(0, found.text.find('\n')));
  const std::string words = words_of(without_quoted(line));
  return words.empty() ? words_of(line) : words;
}

}  // namespace

std::string to_string(const FailureName& name) {
  std::string text = fmt::format("{} ({})", name.property, name.kind);
  if (!name.check.empty()) text += ", check " + name.check;
  return text;
}

std::optional<FailureName> name_of(const SeedRecord& record) {
  if (died_first(record)) {
    std::string check = check_in(record.crash);
    if (check.empty() && !record.found.empty() && record.found.front().event != 0)
      check = record.found.front().check;
    return FailureName{.kind = std::string(exit_name(kExitCrash)),
                       .property = std::string(properties::kNoAbort.name),
                       .check = check};
  }
  if (record.found.empty()) return std::nullopt;
  const ViolationRecord& first = record.found.front();
  return FailureName{.kind = first.kind,
                     .property = first.property,
                     .check = first.check,
                     .objection = objection_of(first)};
}

std::optional<SourceLine> source_line_of(std::string_view check) {
  const std::size_t colon = check.rfind(':');
  if (colon == std::string_view::npos || colon + 1 == check.size()) return std::nullopt;
  const std::string_view line = check.substr(colon + 1);
  if (line.find_first_not_of("0123456789") != std::string_view::npos) return std::nullopt;
  return SourceLine{.file = std::string(check.substr(0, colon)), .line = std::string(line)};
}

std::set<std::string> numbers_after(std::string_view prefix, const std::string& text) {
  std::set<std::string> numbers;
  for (std::size_t at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at)) {
    at += prefix.size();
    const std::string number = text.substr(at, text.find_first_not_of("0123456789", at) - at);
    if (!number.empty()) numbers.insert(number);
  }
  return numbers;
}

}  // namespace holdfast::tools
