#pragma once

// Finds and loads the configuration file for the commands of `holdfast`.

#include <optional>
#include <string>

#include "real/config/config.h"

namespace holdfast::tools {

// Loads the file `place`, or a file in that folder.  All files in a folder must belong to one
// cluster, and a file for a client is preferred to a file for a member.  On failure, these
// functions print all errors on stderr and return nullopt.
std::optional<real::Config> load_or_complain(const std::string& place);

// Returns the place for a command without --config: what HOLDFAST_CONFIG names, or else a file in
// /etc/holdfast.
std::optional<std::string> default_config_or_complain();

// Like load_or_complain(), but accepts only the configuration of a member that has an id.  If
// `place` is a folder, exactly one file in it must have a [member] table.
std::optional<real::Config> load_member_or_complain(const std::string& place);

}  // namespace holdfast::tools
