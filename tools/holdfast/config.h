#pragma once

// Finds and loads the configuration file for the commands of `holdfast`.

#include <optional>
#include <string>
#include <vector>

#include "real/config/config.h"

namespace holdfast::tools {

// Loads `file`.  On failure, prints all its errors on stderr and returns nullopt.
std::optional<real::Config> load_or_complain(const std::string& file);

// Returns the sorted paths of the *.toml files in `folder`, except the example.toml that the
// package installs.
std::vector<std::string> configurations_in(const std::string& folder);

// Returns the configuration file for a command without --config.  If HOLDFAST_CONFIG names a file,
// that file is used.  Otherwise the file is chosen from the folder that HOLDFAST_CONFIG names, or
// from /etc/holdfast if it is unset.  All files in the folder must then belong to one cluster, and
// a file for a client is preferred to a file for a member.  If no file can be chosen, prints an
// error on stderr and returns nullopt.
std::optional<std::string> default_config_or_complain();

// Like load_or_complain(), but also fails if the file has no [member] table.
std::optional<real::Config> load_member_or_complain(const std::string& file);

}  // namespace holdfast::tools
