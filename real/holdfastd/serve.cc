// The public functions of the library holdfast::serve.

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

#include "real/api/member.h"
#include "real/api/service.h"
#include "real/config/no_thread.h"
#include "real/daemon/daemon.h"
#include "real/daemon/service_runner.h"
#include "real/endpoints/grpc/grpc_endpoint.h"
#include "real/holdfastd/command_line.h"
#include "real/program/build.h"
#include "real/record/recording.h"

namespace holdfast {

int serve(int argc, char** argv, const ServiceType& type, const ServiceOptions& options) {
  const std::string name = std::filesystem::path(argc > 0 ? argv[0] : "service").filename();
  std::optional<real::ServiceRunner> runner;
  try {
    runner.emplace(type, options, tools::program_digest);
  } catch (const std::system_error& error) {
    return static_cast<int>(real::say_no_thread(error));
  }
  const int code = tools::daemon_main(argc, argv, name, &*runner);
  if (runner->await_idle(Duration::seconds(1))) return code;
  // A call into the user's service is still running, so the process exits without waiting; the log
  // has all state.  A return from main() would destroy static objects that the call may use.
  std::fflush(nullptr);
  std::_Exit(code);
}

std::map<std::string, std::string> service_settings(int argc, char** argv) {
  return tools::settings_of(argc, argv);
}

real::OpenedPorts operator_ports(const Config& config, Journal& journal, Member& member) {
  return real::open_operator_ports(
      config,
      journal,
      member,
      {.open_door = real::open_grpc_endpoint, .extras = {.build = tools::this_build()}});
}

}  // namespace holdfast
