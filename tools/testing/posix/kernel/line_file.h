#pragma once

// Files that take lines for the simulator.  They are not on the simulated disk, so no fault touches
// them, and the simulator has a line before its writer goes on.

#include <memory>
#include <string_view>

#include "tools/testing/posix/kernel/descriptors.h"
#include "tools/testing/posix/kernel/line_source.h"

namespace holdfast::posix {

// Returns null if `path` names no such file.
std::shared_ptr<Description> open_line_file(Simulator& simulator, std::string_view path);

// Lets the calls succeed with which a program empties or syncs such a file.
long answer_about_line_files(const SystemCall& call, const Descriptors& descriptors);

}  // namespace holdfast::posix
