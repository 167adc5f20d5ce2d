#pragma once

// The command `list`, which prints what the simulator can run, check, inject and configure.

#include <string>
#include <string_view>
#include <vector>

#include "properties/facts/judge.h"
#include "tools/holdfast-sim/base/choice.h"

namespace holdfast::tools {

// Returns the output of the command `list`: all scenarios, properties, kinds of faults, coverage
// points and settings.  If the subject is the log itself, the output also has the log's guarantees.
std::string list_text(scenarios::Subjects subjects);
// Returns only the part of list_text() about the scenarios.
std::string scenarios_text(scenarios::Subjects subjects);
// Returns the names of the scenarios, one per line.
std::string list_names(scenarios::Subjects subjects);

// Returns the same list as JSON, with the schema "holdfast-sim/list/1" (docs/test/simulator.md).
std::string list_json(scenarios::Subjects subjects);

// One setting of the simulation, with its value and its help text.
struct SettingLine {
  std::string name;
  std::string value;
  std::string help;
};

std::string_view name_of(properties::Modality modality);

// Returns every setting that applies to the system under test, with its default value.
std::vector<SettingLine> settings(const scenarios::Subject& subject);

}  // namespace holdfast::tools
