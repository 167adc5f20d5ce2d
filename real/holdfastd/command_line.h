#pragma once

// The command line of holdfastd, and of every program that calls holdfast::serve().

#include <map>
#include <string>

namespace holdfast::real {
struct Build;
class ServiceRunner;
}  // namespace holdfast::real

namespace holdfast::tools {

// Does what the command line says, and returns the exit code.  Help and messages call the program
// `name`.  `service` is null for a plain log.
int daemon_main(int argc, char** argv, const std::string& name, real::ServiceRunner* service);

// See holdfast::service_settings().
std::map<std::string, std::string> settings_of(int argc, char** argv);

// Returns the release and the source hash that a member reports.
real::Build this_build();

}  // namespace holdfast::tools
