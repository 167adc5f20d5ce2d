#include "real/cli/apply/commands.h"

#include <cstdio>
#include <memory>
#include <string>

#include <fmt/format.h>

#include "protocol/text/terminal_text.h"

#include "real/cli/apply/apply.h"
#include "real/cli/apply/authority_change.h"
#include "real/cli/call.h"
#include "real/cli/setup/additions.h"
#include "real/cli/setup/layout.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/renewal.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

constexpr const char* kNewClusterFooter =
    "Contacts no machine; `holdfast apply` then starts the cluster.  The status page listens on\n"
    "loopback by default.  A host that is named again gets the next port of each kind.\n"
    "Exit codes: 0 done, 2 bad usage, 4 the folder exists, 10 or 11 the files cannot be written.";

constexpr const char* kFolderFooter =
    "Asks the cluster for its present members, and works without an answer too.  It can be broken\n"
    "off and typed again.  It replaces a key only if you ask for that.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 no answer in time, 10 or 11\n"
    "the files cannot be written.";

constexpr const char* kApplyFooter =
    "Checks every machine, shows its plan, and asks.  It restarts one machine at a time, and only\n"
    "while the others have a quorum.  It can be broken off and typed again.  It runs `holdfast\n"
    "install` on each machine by ssh and sudo; machines on loopback run as your own processes.\n"
    "Exit codes: 0 done or nothing to do, 2 bad usage or not confirmed, 4 a machine belongs to\n"
    "another cluster, 6 refused, 7 a machine does not answer, 8 outcome unknown: repeat it.";

SetupResult<void> print_summary(const SetupResult<std::string>& summary) {
  return summary.map(
      [](const std::string& text) { std::fputs(real::terminal_lines(text).c_str(), stdout); });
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
  return refusal(
      fmt::format("this machine's clock is {} h ahead of the members', which may refuse its "
                  "certificates as not yet valid; correct the clocks, and repeat the command",
                  (now - folder.clock_ms) / kHourMs));
}

using FolderCommand = std::function<SetupResult<void>(ClusterFolder&)>;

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
    auto folder = ClusterFolder::open(common->config, *patience);
    done(exit_code_after(folder.and_then(check_clock)
                             .and_then([&] { return folder->check_is_current(); })
                             .and_then([&] { return run(*folder); })));
  });
  return command;
}

void add_new_machine_command(CLI::App& app,
                             const std::string& kind,
                             const std::function<void(int)>& done) {
  const auto machine = std::make_shared<NewMachineArguments>();
  machine->kind = kind;
  CLI::App* const command = add_folder_command(
      app,
      "new-" + kind,
      "Put a new " + kind + " into a cluster's folder, for `apply`",
      done,
      [=](ClusterFolder& folder) { return print_summary(write_new_machine(folder, *machine)); });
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
  if (kind != "member") return;
  command->add_option("--replaces", machine->replaces, "The id of the member whose place it takes")
      ->check(CLI::Range(1, 255));
}

void add_skip_option(CLI::App& command, ApplyOptions& options) {
  command
      .add_option("--skip",
                  options.skip,
                  "Neither check nor touch this machine, such as member3; may be repeated")
      ->allow_extra_args(false);
}

void add_apply_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto common = std::make_shared<CommonArguments>();
  common->deadline = "60s";
  const auto options = std::make_shared<ApplyOptions>();
  CLI::App* const command =
      app.add_subcommand("apply", "Make the machines and the log match a cluster's folder");
  command->add_option("FOLDER", common->config, "The folder that new-cluster wrote")->required();
  command->add_option("MACHINE", options->only, "Work only on these machines, such as member2");
  add_skip_option(*command, *options);
  command->add_flag("--yes", options->yes, "Do not ask");
  command->add_flag("--dry-run", options->dry_run, "Only show the plan");
  command->add_flag(
      "--restart", options->restarts, "Restart each machine, as after an upgrade of the package");
  command->add_option("--deadline", common->deadline, "How long to wait without any progress")
      ->capture_default_str();
  command->footer(kApplyFooter);
  command->callback([=] {
    const auto deadline = patience_or_complain(*common);
    if (!deadline) return done(static_cast<int>(real::ExitCode::kUsage));
    options->deadline = *deadline;
    const FolderLock lock(common->config, FolderLock::kWait);
    done(exit_code_after(ClusterFolder::read(common->config)
                             .and_then(&ClusterFolder::check_is_current)
                             .and_then([&] { return apply_folder(common->config, *options); })));
  });
}

SetupResult<void> new_client(ClusterFolder& folder, const std::string& client, PemForm form) {
  return print_summary(write_new_client(folder, client, form)).and_then([&]() -> SetupResult<void> {
    constexpr Duration kRolesTime = Duration::seconds(10);
    if (!folder.statuses.empty())
      return give_pending_roles(folder, std::max(folder.patience, kRolesTime));
    if (!folder.pending.roles.empty())
      say("Its roles are not in force yet.  Next: holdfast apply " + for_shell(folder.path));
    return {};
  });
}

void add_renewal_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto renewal = std::make_shared<RenewalArguments>();
  const auto options = std::make_shared<ApplyOptions>();
  const auto changes = std::make_shared<bool>();
  CLI::App* const command = add_folder_command(
      app,
      "renew-certificates",
      "Renew the certificates in a cluster's folder, reissue one, or change the authorities",
      done,
      [=](ClusterFolder& folder) {
        return *changes ? change_authorities(folder, *options)
                        : print_summary(renew_certificates(folder, *renewal));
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
  CLI::Option* const change =
      command
          ->add_flag("--change-authority",
                     *changes,
                     "Move the running cluster to new authorities; stops once, until the clients "
                     "have their new files (docs/operate/change-authority.md)")
          ->excludes(names)
          ->excludes(authorities);
  command->add_flag("--yes", options->yes, "Do not ask")->needs(change);
  add_skip_option(*command, *options);
  command->get_option("--skip")->needs(change);
}

void add_address_options(CLI::App& command, NewClusterArguments& arguments) {
  command.add_option("--port", arguments.port, "The first port at which members call each other")
      ->check(CLI::Range(1, 65'300))
      ->capture_default_str();
  const auto add_port = [&](const char* flag, unsigned& port, const char* what) {
    command.add_option(flag, port, what)->check(CLI::Range(1, 65'535));
  };
  add_port("--client-port",
           arguments.client_port,
           "The first port for clients (default: 100 above --port)");
  add_port("--http-port",
           arguments.http_port,
           "The first port for the status page (default: 200 above --port)");
  add_port(
      "--grpc-port", arguments.grpc_port, "The first port for gRPC clients (default: no gRPC)");
  command.add_flag(
      "--public-http",
      arguments.public_http,
      "Serve the status page and the metrics at each member's host, for Prometheus elsewhere");
  command
      .add_option("--data", arguments.data, "The folder in which members keep their directories")
      ->capture_default_str();
}

}  // namespace

void add_folder_commands(CLI::App& app, const std::function<void(int)>& done) {
  add_new_machine_command(app, "member", done);
  add_new_machine_command(app, "listener", done);

  const auto client = std::make_shared<std::string>();
  const auto form = std::make_shared<PemForm>(PemForm::kInside);
  CLI::App* const command =
      add_folder_command(app,
                         "new-client",
                         "Write the file of a new client, and give it its roles",
                         done,
                         [=](ClusterFolder& folder) { return new_client(folder, *client, *form); });
  command->add_option("CLIENT", *client, "NAME:ROLE,ROLE; only NAME if the cluster has no TLS")
      ->required();
  command->add_flag_callback(
      "--pem-files",
      [=] { *form = PemForm::kBeside; },
      "Write its certificates beside the file, as gRPC clients need them");

  add_renewal_command(app, done);
  add_apply_command(app, done);
}

void add_new_cluster_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<NewClusterArguments>();
  CLI::App* command =
      app.add_subcommand("new-cluster", "Write the folder of a new cluster, for `apply`");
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
                 "Make certificates even if all hosts are loopback; implies --pem-files")
      ->excludes(clear);
  command
      ->add_flag("--pem-files",
                 arguments->pem_files,
                 "Write the certificates beside each configuration, and not into it")
      ->excludes(clear);
  command->add_option("--program", arguments->program, "For a service: the path of its program");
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
  add_address_options(*command, *arguments);
  command->footer(kNewClusterFooter);
  command->callback([=] {
    auto summary = write_new_cluster(*arguments);
    if (!summary && summary.error().code == real::ExitCode::kForeign)
      summary.error().text += "; run `holdfast apply` on it, or name a new folder with --output";
    done(exit_code_after(print_summary(summary)));
  });
}

}  // namespace holdfast::tools
