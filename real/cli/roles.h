#pragma once

// `holdfast roles`: shows and changes the roles that are stored in the log.

#include <functional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "protocol/model/access.h"

#include "real/cli/call.h"

namespace holdfast::tools {

// `done` gets the exit code of the command that has run.
void add_roles_commands(CLI::App& app, const std::function<void(int)>& done);

// Returns the author and the time of the last change of `setting` (Access::authors), or null if
// they are not known.
nlohmann::ordered_json author_json(const Access& access, const std::string& setting);

}  // namespace holdfast::tools
