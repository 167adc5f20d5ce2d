#include "tools/holdfast-sim/base/failure.h"

#include <string_view>

#include <fmt/format.h>

#include "properties/safety/no_abort.h"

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
  return FailureName{.kind = first.kind, .property = first.property, .check = first.check};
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
