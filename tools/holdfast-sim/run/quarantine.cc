#include "tools/holdfast-sim/run/quarantine.h"

#include <algorithm>

#include <fmt/format.h>

#include "real/program/build.h"

#include "properties/facts/judge.h"
#include "scenarios/catalog/catalog.h"
#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/run/date.h"

namespace holdfast::tools {
namespace {

using Error = tl::unexpected<std::string>;

constexpr std::string_view kSpace = " \t\r";

// Removes the next word from `line` and returns it.  Returns an empty string at the end.
std::string take_word(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(kSpace), line.size()));
  const std::string word(line.substr(0, line.find_first_of(kSpace)));
  line.remove_prefix(word.size());
  return word;
}

bool is_property(std::string_view name, scenarios::Subjects subjects) {
  return std::ranges::count(
             scenarios::all_properties(subjects), name, &properties::PropertyInfo::name) > 0;
}

// Formats the reason of an entry, followed by its issue and its expiry date.
std::string entry_text(const QuarantineEntry& entry) {
  std::string text = entry.reason;
  if (!entry.issue.empty()) text += fmt::format(" ({})", entry.issue);
  if (!entry.until.empty()) text += fmt::format(" (until {})", entry.until);
  return text;
}

// Parses which failure an entry in the list of known failures applies to.  Returns an error
// message, or an empty string.
std::string read_target(std::string_view& line,
                        QuarantineEntry& entry,
                        scenarios::Subjects subjects) {
  const std::string what = take_word(line);
  if (what == "capsule") {
    entry.capsule = take_word(line);
    if (entry.capsule.empty()) return "capsule needs the name of a plan file";
    if (entry.capsule.find('/') == std::string::npos) return "";
    return fmt::format("'{}' has folders in it; use the name of the file alone", entry.capsule);
  }
  if (what != "property") {
    return fmt::format(
        "'{}' is not a kind of entry; use capsule NAME or property SCENARIO PROPERTY", what);
  }
  entry.scenario = take_word(line);
  entry.property = take_word(line);
  if (scenarios::find_subject(subjects, entry.scenario) == nullptr) {
    return fmt::format(
        "'{}' is not a scenario; {} list shows all", entry.scenario, simulator_command());
  }
  if (is_property(entry.property, subjects)) return "";
  return fmt::format(
      "'{}' is not a property; {} list shows all", entry.property, simulator_command());
}

// Parses an entry's expiry date, issue and reason.  Returns an error message, or an empty string.
std::string read_terms(std::string_view line, QuarantineEntry& entry) {
  while (true) {
    std::string_view rest = line;
    const std::string word = take_word(rest);
    if (word.starts_with("until=")) {
      entry.until = word.substr(6);
      if (!is_date(entry.until)) {
        return fmt::format("'{}' is not a date; use until=YYYY-MM-DD", entry.until);
      }
    } else if (word.starts_with("issue=")) {
      entry.issue = word.substr(6);
    } else {
      break;
    }
    line = rest;
  }
  line.remove_prefix(std::min(line.find_first_not_of(kSpace), line.size()));
  entry.reason = line.substr(0, line.find_last_not_of(kSpace) + 1);
  if (entry.until.empty() && entry.issue.empty()) {
    return "an entry needs an end: until=YYYY-MM-DD, or issue=REFERENCE, before the reason";
  }
  return entry.reason.empty() ? "an entry needs a reason, as its last words" : "";
}

}  // namespace

tl::expected<QuarantineEntry, std::string> Quarantine::parse_entry(std::string_view line,
                                                                   scenarios::Subjects subjects) {
  QuarantineEntry entry;
  std::string problem = read_target(line, entry, subjects);
  if (problem.empty()) problem = read_terms(line, entry);
  if (!problem.empty()) return Error(problem);
  return entry;
}

tl::expected<Quarantine, std::string> Quarantine::parse(std::string_view text,
                                                        const std::string& path,
                                                        std::string_view today,
                                                        scenarios::Subjects subjects) {
  Quarantine quarantine;
  quarantine.path_ = path;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view whole = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(whole.size() + 1, text.size()));
    std::string_view line = whole;
    line.remove_prefix(std::min(line.find_first_not_of(kSpace), line.size()));
    if (line.empty() || line.front() == '#') continue;
    auto entry = parse_entry(line, subjects);
    if (!entry) return Error(fmt::format("{}, line {}: {}", path, number, entry.error()));
    entry->line = number;
    const bool expired = !entry->until.empty() && entry->until < today;
    quarantine.rows_.push_back({.entry = std::move(*entry), .expired = expired});
  }
  return quarantine;
}

Quarantine::Row* Quarantine::find(const std::function<bool(const QuarantineEntry&)>& names) {
  const auto row = std::find_if(rows_.begin(), rows_.end(), [&](const Row& each) {
    return !each.expired && names(each.entry);
  });
  return row == rows_.end() ? nullptr : &*row;
}

std::string Quarantine::excuse(const FailedRun& suspect) {
  const auto names_capsule = [&](const QuarantineEntry& entry) {
    return !entry.capsule.empty() && entry.capsule == suspect.capsule;
  };
  if (Row* row = find(names_capsule)) {
    row->used = true;
    return entry_text(row->entry);
  }
  // An entry of the list of known failures that names a scenario covers only violated properties.
  // It never covers a run that differed when it was repeated.
  if (!suspect.record.divergence.empty() || suspect.record.found.empty()) return "";
  std::set<Row*> rows;
  std::string text;
  for (const ViolationRecord& found : suspect.record.found) {
    Row* row = find([&](const QuarantineEntry& entry) {
      return entry.scenario == suspect.scenario && entry.property == found.property;
    });
    if (row == nullptr) return "";
    if (rows.insert(row).second) text += (text.empty() ? "" : "; ") + entry_text(row->entry);
  }
  for (Row* row : rows)
    row->used = true;
  return text;
}

std::vector<std::string> Quarantine::stale(const Played& played) const {
  std::vector<std::string> notes;
  for (const auto& [entry, expired, used] : rows_) {
    const auto note = [&, line = entry.line](const std::string& text) {
      notes.push_back(fmt::format("{}:{}: {}", path_, line, text));
    };
    if (expired) {
      note(
          fmt::format("expired after {}: its failures fail the run again; remove the line, or give "
                      "it a later date",
                      entry.until));
    } else if (used) {
      continue;
    } else if (!entry.capsule.empty()) {
      if (played.capsules.empty()) continue;
      note(played.capsules.contains(entry.capsule)
               ? fmt::format("capsule {} passes now; remove the line", entry.capsule)
               : fmt::format(
                     "no plan file {} was played or written; remove the line, or correct the name",
                     entry.capsule));
    } else if (const auto runs = played.runs.find(entry.scenario); runs != played.runs.end()) {
      note(fmt::format("none of {} runs of {} broke {}; remove the line if the bug is fixed",
                       grouped(runs->second),
                       entry.scenario,
                       entry.property));
    }
  }
  return notes;
}

}  // namespace holdfast::tools
