#pragma once

// Lets several machines share one configuration file, as the pods of a StatefulSet do.

#include <string>

namespace holdfast::real {

// Replaces each ${HOSTNAME} in `text` with the environment variable of that name or, if that is
// unset or empty, with the name of this machine.
std::string with_host_name(std::string text);

}  // namespace holdfast::real
