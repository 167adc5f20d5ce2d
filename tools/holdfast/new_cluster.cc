#include "tools/holdfast/new_cluster.h"

#include <cstdio>
#include <memory>
#include <string>

#include "tools/holdfast/call.h"
#include "tools/holdfast/setup/layout.h"

namespace holdfast::tools {
namespace {

constexpr const char* kNewClusterFooter =
    "Contacts no machine.  Each member gets a folder, whose files go to /etc/holdfast on its "
    "host.\n"
    "The status page listens on loopback.  A host that is named again gets the next port of each\n"
    "kind.\n"
    "Exit codes: 0 done, 2 bad usage, 4 the folder exists, 10 or 11 the files cannot be written.";

// Prints the steps or the error, and returns the exit code.
int report_steps(const SetupResult<std::string>& steps) {
  if (!steps) return complain(steps.error().text, steps.error().code);
  std::fputs(steps->c_str(), stdout);
  return 0;
}

int report_new_folder(SetupResult<std::string> steps) {
  if (!steps && steps.error().code == real::ExitCode::kForeign)
    steps.error().text += "; name a new folder with --output";
  return report_steps(steps);
}

}  // namespace

void add_new_cluster_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<NewClusterArguments>();
  CLI::App* command =
      app.add_subcommand("new-cluster", "Write the files of a new cluster's members");
  command
      ->add_option("HOST", arguments->hosts, "The machine of each member: a name or an IP address")
      ->required();
  command->add_option("--name", arguments->name, "The cluster's name")->capture_default_str();
  command->add_option("--output", arguments->output, "The folder to create (default: the name)");
  CLI::Option* const tls =
      command->add_flag("--tls", arguments->tls, "Also make certificates, for mutual TLS");
  command
      ->add_option("--client",
                   arguments->clients,
                   "NAME:ROLE,ROLE: also make a client with only these of the roles read, append, "
                   "truncate and administer; may be repeated")
      ->allow_extra_args(false)
      ->needs(tls);
  command->add_option("--port", arguments->port, "The first port at which members call each other")
      ->check(CLI::Range(1, 65'300))
      ->capture_default_str();
  const auto add_port = [&](const char* flag, unsigned& port, const char* what) {
    command->add_option(flag, port, what)->check(CLI::Range(1, 65'535));
  };
  add_port("--client-port",
           arguments->client_port,
           "The first port for clients (default: 100 above --port)");
  add_port("--http-port",
           arguments->http_port,
           "The first port for the status page (default: 200 above --port)");
  add_port(
      "--grpc-port", arguments->grpc_port, "The first port for gRPC clients (default: no gRPC)");
  command
      ->add_option("--data", arguments->data, "The folder in which members keep their directories")
      ->capture_default_str();
  command->footer(kNewClusterFooter);
  command->callback([=] { done(report_new_folder(write_new_cluster(*arguments))); });
}

}  // namespace holdfast::tools
