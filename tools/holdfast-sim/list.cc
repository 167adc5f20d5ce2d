#include "tools/holdfast-sim/list.h"

#include <sstream>

#include <fmt/format.h>

#include "protocol/model/points.h"

#include "real/program/build.h"
#include "sim/plan/faults.h"

#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/guarantees.h"

namespace holdfast::tools {
namespace {

// Wraps `text` into lines.  The text begins in column `indent`, and so do all further lines.
std::string wrapped(std::string_view text, std::size_t indent) {
  constexpr std::size_t kColumns = 100;
  std::string out;
  std::size_t column = indent;
  std::istringstream words{std::string(text)};
  for (std::string word; words >> word;) {
    if (column > indent && column + 1 + word.size() > kColumns) {
      out += "\n" + std::string(indent, ' ');
      column = indent;
    }
    if (column > indent) out += ' ';
    out += word;
    column += word.size() + 1;
  }
  return out + "\n";
}

std::string entry(std::string_view name, std::string_view text) {
  constexpr std::size_t kIndent = 28;
  return fmt::format("  {:<25} {}", name, wrapped(text, kIndent));
}

std::string fault_text(const sim::FaultInfo& fault) {
  return fmt::format("[{}] {}", name_of(fault.fault_class), fault.description);
}

std::string evidence_text(const Guarantee& guarantee) {
  std::string text = "not tested";
  if (!guarantee.judge.empty()) {
    text = fmt::format("judge {}", guarantee.judge);
    if (guarantee.mutant.empty()) text += ", no mutant";
  } else if (!guarantee.test.empty()) {
    text = fmt::format("test {}", guarantee.test);
  }
  if (!guarantee.mutant.empty()) text += fmt::format(", mutant {}", guarantee.mutant);
  if (guarantee.judge.empty()) return text + fmt::format(" ({})", guarantee.why_no_seed);
  return guarantee.test.empty() ? text : text + fmt::format(", test {}", guarantee.test);
}

std::string guarantees_text() {
  std::string text = "\nguarantees (what the manual promises, and what checks it)\n";
  for (const Guarantee& guarantee : guarantees()) {
    text += "  " + wrapped(guarantee.statement, 2);
    text += "      " + wrapped(guarantee.page, 6);
    text += "      " + wrapped(evidence_text(guarantee), 6);
  }
  return text;
}

}  // namespace

std::string_view name_of(properties::Modality modality) {
  switch (modality) {
    case properties::Modality::kAlways:
      return "always";
    case properties::Modality::kEventually:
      return "eventually";
  }
  return "unknown";
}

std::vector<SettingLine> settings(const scenarios::Subject& subject) {
  std::istringstream lines(describe(sim::WorldOptions{}) +
                           (subject.runs_log() ? describe(scenarios::ClusterOptions{}) : ""));
  std::vector<SettingLine> all;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    SettingLine setting;
    std::string equals;
    words >> setting.name >> equals >> setting.value >> std::ws;
    std::getline(words, setting.help);
    all.push_back(std::move(setting));
  }
  all.push_back({"transform",
                 "some",
                 "seeds that get more faults, other faults and long gaps: none, some or all"});
  return all;
}

std::string list_names(scenarios::Subjects subjects) {
  std::string text;
  for (const scenarios::Subject* const subject : subjects)
    for (const scenarios::Scenario& scenario : subject->scenarios())
      text += std::string(scenario.name) + "\n";
  return text;
}

std::string scenarios_text(scenarios::Subjects subjects) {
  std::string text = "scenarios (the first is the default)\n";
  for (const scenarios::Subject* const subject : subjects)
    for (const scenarios::Scenario& scenario : subject->scenarios())
      text += entry(scenario.name, scenario.summary);
  return text;
}

std::string list_text(scenarios::Subjects subjects) {
  std::string text = scenarios_text(subjects) + "\nproperties\n";
  for (const properties::PropertyInfo* const property : scenarios::all_properties(subjects)) {
    const properties::PropertyInfo& info = *property;
    const bool holds = info.beyond == properties::Beyond::kHolds;
    text += entry(info.name,
                  fmt::format("{}: {}. {}, {} order{}. See {}.",
                              name_of(info.modality),
                              info.statement,
                              name_of(info.failure),
                              info.order == properties::Order::kTotal ? "total" : "per-node",
                              holds ? ", holds beyond the fault budget" : "",
                              info.reference));
  }
  if (subjects.front()->kind() == scenarios::Subject::Kind::kLog) text += guarantees_text();
  text += "\nfaults\n";
  for (const sim::FaultInfo& fault : sim::kFaultCatalogue)
    text += entry(fault.name, fault_text(fault));
  if (subjects.front()->runs_log()) {
    text += "\ncoverage points (code paths that a good test reaches in some runs)\n";
    for (const PointInfo& point : points())
      text += entry(point.name, std::string(point.text) + (point.rare ? " (rare)" : ""));
  }
  text += "\nsettings, for --set NAME=VALUE, with defaults (a scenario draws most of them)\n";
  for (const SettingLine& setting : settings(*subjects.front()))
    text += fmt::format("  {:<34} {:<10} {}\n", setting.name, setting.value, setting.help);
  return text;
}

}  // namespace holdfast::tools
