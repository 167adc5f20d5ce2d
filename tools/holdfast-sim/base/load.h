#pragma once

// What people name on a command line: a run.

#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "scenarios/plan/plan_file.h"
#include "tools/holdfast-sim/base/choice.h"

namespace holdfast::tools {

// A seed, whose plan is drawn by `choice`, or the path of a decision file.  An error names what was
// asked for, the line of a file, and what to do.
tl::expected<scenarios::PlanFile, std::string> load_run(const std::string& what,
                                                        const Choice& choice);

// A decision file.  One that another build recorded is read without the lines that this one does
// not know (PlanFile::skipped).
tl::expected<scenarios::PlanFile, std::string> load_decision_file(const std::string& path,
                                                                  scenarios::Subjects subjects);

// The paths of a folder's files with names that begin and end so, sorted.
tl::expected<std::vector<std::string>, std::string> list_files(const std::string& folder,
                                                               std::string_view begin,
                                                               std::string_view end);

// Whether the file's fingerprint binds: the same plan, played by the same core.
bool binds(const scenarios::PlanFile& file);

}  // namespace holdfast::tools
