#include "real/cli/new_cluster.h"

#include <cstdio>
#include <memory>
#include <string>

#include <fmt/format.h>

#include "real/cli/backup.h"
#include "real/cli/backup_limit.h"
#include "real/cli/call.h"
#include "real/cli/setup/additions.h"
#include "real/cli/setup/layout.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/renewal.h"
#include "real/cli/setup/restored.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

constexpr const char* kNewClusterFooter =
    "Contacts no machine.  Each member gets a folder, whose files go to /etc/holdfast on its "
    "host.\n"
    "The status page listens on loopback by default.  A host that is named again gets the next "
    "port of each\n"
    "kind.  For a service, start its program wherever the printed steps start holdfastd.\n"
    "Exit codes: 0 done, 2 bad usage, 4 the folder exists, 10 or 11 the files cannot be written.";

constexpr const char* kFolderFooter =
    "Asks the cluster for its present members, and works without an answer too.  It changes no\n"
    "machine, but prints the commands that do.  It replaces a key only if you ask for that.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 3 the backup is damaged, 4 the new folder\n"
    "exists, 6 another cluster answers (prepare-restore goes on) or a round is missing, 10 or 11\n"
    "the files cannot be written.";

// Prints the steps or the error, and returns the exit code.
int report_steps(const SetupResult<std::string>& steps) {
  std::fputs((steps ? *steps : steps.error().steps).c_str(), stdout);
  return steps ? 0 : complain(steps.error().text, steps.error().code);
}

int report_new_folder(SetupResult<std::string> steps) {
  if (!steps && steps.error().code == real::ExitCode::kForeign)
    steps.error().text += "; name a new folder with --output";
  return report_steps(steps);
}

int prepare_restore(const ClusterFolder& folder,
                    RestoredArguments arguments,
                    const LimitArguments& limit) {
  if (!is_file_or_complain(arguments.input)) return static_cast<int>(real::ExitCode::kUsage);
  if (!limit.is_set()) return report_new_folder(write_restored_cluster(folder, arguments));
  return report_new_folder(
      choose_end(arguments.input, limit).and_then([&](const ChosenEnd& chosen) {
        arguments.end = chosen.end;
        return write_restored_cluster(folder, arguments).map([&](const std::string& steps) {
          return chosen.text + steps;
        });
      }));
}

// Fails if this machine's clock is so far ahead of the members' that they could refuse certificates
// signed here as not yet valid.  A smaller difference does no harm, because certificates are valid
// from a day before they are signed.
SetupResult<void> check_clock(const ClusterFolder& folder) {
  constexpr std::uint64_t kHourMs = 3'600'000;
  constexpr std::uint64_t kAheadMaxMs = 12 * kHourMs;
  const std::uint64_t now = real::wall_clock_ms();
  if (!folder.model().config.tls || folder.clock_ms == 0 || now < folder.clock_ms + kAheadMaxMs)
    return {};
  return tl::unexpected(SetupError{
      fmt::format("this machine's clock is {} h ahead of the members', which may refuse its "
                  "certificates as not yet valid; correct the clocks, and repeat the command",
                  (now - folder.clock_ms) / kHourMs),
      real::ExitCode::kRefused});
}

using FolderCommand = std::function<int(const ClusterFolder&)>;

CLI::App* add_folder_command(CLI::App& app,
                             const std::string& name,
                             const std::string& what,
                             const std::function<void(int)>& done,
                             const FolderCommand& run) {
  const auto common = std::make_shared<CommonArguments>();
  common->deadline = "3s";
  CLI::App* const command = app.add_subcommand(name, what);
  command->add_option("FOLDER", common->config, "The folder that new-cluster wrote")->required();
  command->add_option("--deadline", common->deadline, "How long to wait for each machine")
      ->capture_default_str();
  command->footer(kFolderFooter);
  command->callback([=] {
    const auto patience = patience_or_complain(*common);
    if (!patience) return done(static_cast<int>(real::ExitCode::kUsage));
    // The folder is locked, because two commands at once could give out the same number twice, or
    // mix up their keys and certificates.
    const FolderLock lock(common->config, FolderLock::kWait);
    const auto folder = ClusterFolder::open(common->config, *patience);
    const auto code = folder.and_then(check_clock).map([&] { return run(*folder); });
    done(code ? *code : complain(code.error().text, code.error().code));
  });
  return command;
}

void add_new_machine_command(CLI::App& app,
                             const std::string& kind,
                             const std::function<void(int)>& done) {
  const auto machine = std::make_shared<NewMachineArguments>();
  machine->kind = kind;
  CLI::App* const command =
      add_folder_command(app,
                         "new-" + kind,
                         "Write the files of a new " + kind,
                         done,
                         [=](const ClusterFolder& folder) {
                           return report_steps(write_new_machine(folder, *machine));
                         });
  command->add_option("HOST", machine->host, "Its machine: a name or an IP address")
      ->transform(short_host)
      ->required();
  const auto add_port = [&](const char* flag, unsigned& port, const char* what) {
    command->add_option(flag, port, what)->check(CLI::Range(1, 65'535));
  };
  add_port(
      "--port",
      machine->port,
      "The port for members (default: that of the first member, or the next that no machine of "
      "the cluster has on HOST); the other ports keep their distance from it");
  add_port("--client-port", machine->client_port, "The port for clients");
  add_port("--http-port", machine->http_port, "The port for the status page");
  add_port("--grpc-port", machine->grpc_port, "The port for gRPC clients");
  command->add_option(
      "--program", machine->program, "For a service: the path of its program on HOST");
}

void add_renewal_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto renewal = std::make_shared<RenewalArguments>();
  CLI::App* const command = add_folder_command(
      app,
      "renew-certificates",
      "Renew the certificates in a cluster's folder, reissue one, or change the authorities",
      done,
      [=](const ClusterFolder& folder) {
        return report_steps(renew_certificates(folder, *renewal));
      });
  CLI::Option* const names = command->add_option(
      "NAME", renewal->names, "Only those of these folders, such as member2 or client-shop");
  CLI::Option* const authorities =
      command->add_flag("--authorities", renewal->authorities, "Also renew both authorities")
          ->excludes(names);
  command
      ->add_flag("--reissue",
                 renewal->reissues,
                 "Issue them from the present authority, for the present host")
      ->needs(names);
  command->add_flag("--new-key", renewal->new_key, "Like --reissue, with new keys")->needs(names);
  command
      ->add_option(
          "--change-authority",
          renewal->round,
          "Round 1, 2 or 3 of a change to new authorities (docs/operate/change-authority.md)")
      ->check(CLI::Range(1, 3))
      ->excludes(names)
      ->excludes(authorities);
  command
      ->add_flag("--yes",
                 renewal->cuts_off_silent,
                 "Go on with round 2 or 3 although a machine does not answer, and may be cut off")
      ->needs("--change-authority");
}

}  // namespace

void add_folder_commands(CLI::App& app, const std::function<void(int)>& done) {
  add_new_machine_command(app, "member", done);
  add_new_machine_command(app, "listener", done);

  const auto client = std::make_shared<std::string>();
  CLI::App* command = add_folder_command(
      app, "new-client", "Write the files of a new client", done, [=](const ClusterFolder& folder) {
        return report_steps(write_new_client(folder, *client));
      });
  command->add_option("CLIENT", *client, "NAME:ROLE,ROLE; only NAME if the cluster has no TLS")
      ->required();

  add_renewal_command(app, done);

  const auto restored = std::make_shared<RestoredArguments>();
  const auto limit = std::make_shared<LimitArguments>();
  command = add_folder_command(
      app,
      "prepare-restore",
      "Write the files of the cluster that a backup makes",
      done,
      [=](const ClusterFolder& folder) { return prepare_restore(folder, *restored, *limit); });
  command->add_option("MEMBER",
                      restored->members,
                      "The folders of its members, such as member1 (default: the present members)");
  command->add_option("--input", restored->input, "A file that backup wrote")->required();
  command->add_option("--output", restored->output, "The folder to create")->required();
  command->add_flag(
      "--yes",
      restored->is_forced,
      "Accept the backup of another cluster, and drop its roles if the folder has no TLS");
  add_limit_options(*command, *limit);
}

void add_new_cluster_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<NewClusterArguments>();
  CLI::App* command =
      app.add_subcommand("new-cluster", "Write the files of a new cluster's members");
  command
      ->add_option("HOST", arguments->hosts, "The machine of each member: a name or an IP address")
      ->required();
  command->add_option("--name", arguments->name, "The cluster's name")->capture_default_str();
  command->add_option("--output", arguments->output, "The folder to create (default: the name)");
  CLI::Option* const clear = command->add_flag(
      "--no-tls",
      arguments->clear_text,
      "Use clear text, so that anyone who reaches a port may read and change the log");
  command
      ->add_flag("--tls",
                 arguments->tls,
                 "Make certificates for mutual TLS even if all hosts are loopback")
      ->excludes(clear);
  command
      ->add_option("--client",
                   arguments->clients,
                   "NAME:ROLE,ROLE: also make a client with only these of the roles read, append, "
                   "truncate and administer; may be repeated")
      ->allow_extra_args(false)
      ->excludes(clear);
  command
      ->add_option("--also-name",
                   arguments->further_names,
                   "A further name for the certificates of all members, such as that of a load "
                   "balancer, or *.example.net; may be repeated")
      ->allow_extra_args(false)
      ->excludes(clear);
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
  command->add_flag(
      "--public-http",
      arguments->public_http,
      "Serve the status page and the metrics at each member's host, for Prometheus elsewhere");
  command
      ->add_option("--data", arguments->data, "The folder in which members keep their directories")
      ->capture_default_str();
  command->footer(kNewClusterFooter);
  command->callback([=] { done(report_new_folder(write_new_cluster(*arguments))); });
}

}  // namespace holdfast::tools
