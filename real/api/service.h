#pragma once

// The public header for a replicated service: a plain class with apply(), query(), save() and
// restore() (docs/program/services.md).  Link the program with holdfast::serve.
//
//   int main(int argc, char** argv) { return holdfast::serve<Ledger>(argc, argv); }

#include <map>
#include <string>

#include "protocol/service/service_class.h"

namespace holdfast {

// Runs holdfastd, with its command line, and with a service inside.  Returns its exit code.  If
// a function of the service still runs a second after the member has ended, the process exits with
// that code instead, and runs no destructors.
int serve(int argc, char** argv, const ServiceType& type, const ServiceOptions& options = {});

// Returns the table [settings] of the configuration file that --config names.  Each NAME=VALUE
// after the argument `--` overrides the setting of that name.  Pass the settings that your class
// needs to serve(), as arguments for its constructor.
std::map<std::string, std::string> service_settings(int argc, char** argv);

// The same as the first serve() for the class T, whose objects are constructed as T(arguments...).
template <ServiceClass T, typename... Arguments>
int serve(int argc, char** argv, const ServiceOptions& options = {}, Arguments... arguments) {
  return serve(argc, argv, service_type<T>(arguments...), options);
}

}  // namespace holdfast
